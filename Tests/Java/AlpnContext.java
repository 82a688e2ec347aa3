// In Netty's package, because only there can an engine tell Netty which protocol was negotiated.
package io.netty.handler.ssl;

import io.netty.buffer.ByteBufAllocator;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSessionContext;

/** The JDK's TLS, asking for HTTP/2. Debian builds Netty without its own support for that. */
public final class AlpnContext extends SslContext {
  private static final String PROTOCOL = "h2";

  private final JdkSslContext plain;

  public AlpnContext(JdkSslContext plain) {
    this.plain = plain;
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
    SSLEngine engine = plain.context().createSSLEngine(host, port);
    engine.setUseClientMode(true);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {PROTOCOL});
    engine.setSSLParameters(parameters);
    return new JdkSslEngine(engine) {
      @Override
      public String getNegotiatedApplicationProtocol() {
        return engine.getApplicationProtocol();
      }
    };
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return newEngine(allocator, null, -1);
  }

  @Override
  public ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return () -> List.of(PROTOCOL);
  }

  @Override
  public boolean isClient() {
    return true;
  }

  @Override
  public List<String> cipherSuites() {
    return plain.cipherSuites();
  }

  @Override
  public long sessionCacheSize() {
    return plain.sessionCacheSize();
  }

  @Override
  public long sessionTimeout() {
    return plain.sessionTimeout();
  }

  @Override
  public SSLSessionContext sessionContext() {
    return plain.sessionContext();
  }
}
