/// The version of all of Newswire's programs.
public let newswireVersion = "0.1.0"
