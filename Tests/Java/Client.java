import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.StatusProto;
import io.netty.handler.ssl.AlpnContext;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import newswire.v1.BrokerGrpc;
import newswire.v1.ConsumePartition;
import newswire.v1.ConsumeRequest;
import newswire.v1.ProduceRequest;
import newswire.v1.ProduceResponse;
import newswire.v1.Record;

/** Calls a broker with the code that protoc generates, and prints what it gets: ADDRESS TOPIC COMMAND [NUMBER...]. */
public final class Client {
  private final String address;
  private final String topic;
  private final AlpnContext tls;

  private Client(String address, String topic) throws Exception {
    this.address = address;
    this.topic = topic;
    var builder = SslContextBuilder.forClient().sslProvider(SslProvider.JDK).trustManager(file("NEWSWIRE_CA"));
    tls = new AlpnContext((JdkSslContext) builder.keyManager(file("NEWSWIRE_CERT"), file("NEWSWIRE_KEY")).build());
  }

  public static void main(String[] words) throws Exception {
    var client = new Client(words[0], words[1]);
    switch (words[2]) {
      case "round-trip" -> client.roundTrip();
      case "burst" -> client.burst(Integer.parseInt(words[3]), Integer.parseInt(words[4]), Integer.parseInt(words[5]));
      default -> throw new IllegalArgumentException("there is no command " + words[2]);
    }
  }

  /** Writes a plain and a compressed request, and prints the topic's records, or why that was refused. */
  private void roundTrip() throws Exception {
    var broker = BrokerGrpc.newBlockingStub(connect());
    try {
      broker.produce(request(ByteString.copyFromUtf8("plain")));
    } catch (StatusRuntimeException refusal) {
      var detail = StatusProto.fromThrowable(refusal).getDetails(0);
      System.out.println(refusal.getStatus().getCode() + " " + detail.getTypeUrl());
      return;
    }
    broker.withCompression("gzip").produce(request(ByteString.copyFromUtf8("compressed")));
    var everything = ConsumePartition.newBuilder().setTopic(topic).setBeginning(true);
    var answers = broker.consume(ConsumeRequest.newBuilder().addPartitions(everything).setUntilEnd(true).build());
    while (answers.hasNext()) {
      for (Record record : answers.next().getRecordsList()) {
        System.out.println(record.getOffset() + " " + record.getValue().toStringUtf8());
      }
    }
  }

  /** Begins all calls of all connections at once, and prints the outcome of each. */
  private void burst(int connections, int callsEach, int bytes) throws Exception {
    List<ManagedChannel> channels = new ArrayList<>();
    while (channels.size() < connections) {
      var channel = connect();
      // Handshakes would spread the burst.
      BrokerGrpc.newBlockingStub(channel).produce(request(ByteString.EMPTY));
      channels.add(channel);
    }
    var request = request(ByteString.copyFrom(new byte[bytes]));
    List<ListenableFuture<ProduceResponse>> calls = new ArrayList<>();
    for (var channel : channels) {
      for (int call = 0; call < callsEach; call++) calls.add(BrokerGrpc.newFutureStub(channel).produce(request));
    }
    for (var call : calls) {
      try {
        System.out.println(call.get().getPartitions(0).getRecordCount() + " written");
      } catch (ExecutionException failure) {
        System.out.println(failure.getCause().getMessage());
      }
    }
  }

  private ProduceRequest request(ByteString value) {
    return ProduceRequest.newBuilder().setTopic(topic).addRecords(Record.newBuilder().setValue(value)).build();
  }

  private ManagedChannel connect() {
    return NettyChannelBuilder.forTarget(address).sslContext(tls).build();
  }

  private static File file(String variable) {
    return new File(System.getenv(variable));
  }
}
