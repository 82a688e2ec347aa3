internal import Configuration
internal import Glibc
internal import Model

/// The `newswire` command line program.
public enum NewswireProgram {
  /// Runs the command given by this process's arguments and returns the exit status.
  public static func run() async -> Int32 {
    BoundProgram.becomeIfAsked()
    // With SIGPIPE ignored, writing to a closed pipe returns an error instead.
    signal(SIGPIPE, SIG_IGN)
    return await program.runMain { explanation(of: $0) }
  }

  static let program = Program(
    Command(
      "newswire", summary: "Newswire's command line",
      details: """
        Runs a cluster on this machine, creates certificates, and manages a cluster's topics, records and groups.

        Commands that use a cluster need its address and your certificate: --bootstrap, --ca, --cert and --key, or the
        environment variables NEWSWIRE_BOOTSTRAP, NEWSWIRE_CA, NEWSWIRE_CERT and NEWSWIRE_KEY. `newswire dev` writes
        them to a file for your shell.
        """,
      examples: [
        .init("run a cluster on this machine", "newswire dev"),
        .init("connect to it from another shell", ". newswire-data/client.env"),
        .init("create a topic", "newswire topics create news --partitions 6"),
        .init("write a record", "echo hello | newswire produce news"),
        .init("read all records", "newswire consume news --from beginning --until-end"),
      ],
      subcommands: [
        DevCommand.command, TopicCommands.command, ProduceCommand.command, ConsumeCommand.command,
        GroupCommands.command,
        ClusterCommands.cluster, ClusterCommands.brokers, PartitionCommands.command, CertificateCommands.command,
        BenchCommands.command, SimulateCommand.command,
      ]),
    version: newswireVersion)
}
