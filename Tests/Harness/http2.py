"""HTTP/2 frame by frame, for peers that no library would play."""

import socket
import ssl

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"


def frame(kind, flags=0, stream=0, payload=b""):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


SETTINGS = frame(4)


def headers_of(path):
    """:method POST, :scheme https, :path, :authority a, content-type application/grpc."""
    return b"\x83\x87\x44" + bytes([len(path)]) + path + b"\x41\x01a\x5f\x10application/grpc"


def data(stream, payload):
    """DATA frames that leave the stream open."""
    return b"".join(frame(0, 0, stream, payload[start : start + 16384]) for start in range(0, len(payload), 16384))


def prefix(size, is_compressed=False):
    """What stands before a message of gRPC."""
    return bytes([is_compressed]) + size.to_bytes(4, "big")


HEADERS = headers_of(b"/")
HEADERS_OF_CALL = headers_of(b"/newswire.v1.Broker/Produce")
HEADERS_OF_STREAM = headers_of(b"/newswire.v1.Broker/ProduceStream")


class Peer:
    """A client with correct TLS and arbitrary HTTP/2."""

    def __init__(self, cluster, role="broker"):
        context = ssl.create_default_context(cadata=cluster.file("NEWSWIRE_CA").decode())
        context.load_cert_chain(cluster.settings["NEWSWIRE_CERT"], cluster.settings["NEWSWIRE_KEY"])
        context.set_alpn_protocols(["h2"])
        raw = socket.create_connection(("localhost", cluster.port(role)), 10)
        self.socket = context.wrap_socket(raw, server_hostname="localhost")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def send(self, data):
        """Sends as much as the peer accepts; false if it has closed the connection."""
        try:
            self.socket.sendall(data)
            return True
        except (ssl.SSLError, ConnectionError, TimeoutError):
            return False

    def call_without_reading(self, method, request, times):
        """Begins the connection with calls of `method` (`Broker/Fetch`), and leaves no window for their answers."""
        assert self.send(PREFACE + frame(4, payload=b"\x00\x04" + bytes(4)))
        message = prefix(request.ByteSize()) + request.SerializeToString()
        headers = headers_of(f"/newswire.v1.{method}".encode())
        calls = (frame(1, 4, n, headers) + data(n, message) + frame(0, 1, n) for n in range(1, 2 * times, 2))
        assert self.send(b"".join(calls))

    def begin(self):
        """Begins the connection, and accepts the server's windows."""
        assert self.send(PREFACE + SETTINGS + frame(4, 1))

    def await_pong(self):
        """Waits until the server has taken all that was sent. Returns the frames until then."""
        assert self.send(frame(6, payload=b"are you?"))
        return self.frames_until(lambda found: found[0] == 6 and found[1] & 1)

    def await_headers(self, count):
        """Waits until as many calls have begun their answers."""
        begun = set()
        self.frames_until(lambda found: found[0] == 1 and (begun.add(found[2]) or len(begun) == count))

    def frames_until(self, is_last):
        """The received frames as (kind, flags, stream, payload), up to the first for which `is_last` is true."""
        unread, found = b"", []
        self.socket.settimeout(10)
        while not (found and is_last(found[-1])):
            received = self.socket.recv(65536)
            assert received, "the connection has ended"
            unread += received
            while len(unread) >= 9 + int.from_bytes(unread[:3], "big") and not (found and is_last(found[-1])):
                end = 9 + int.from_bytes(unread[:3], "big")
                found.append((unread[3], unread[4], int.from_bytes(unread[5:9], "big"), unread[9:end]))
                unread = unread[end:]
        return found

    def is_closed_within(self, seconds):
        self.socket.settimeout(seconds)
        try:
            while self.socket.recv(65536):
                pass
            return True
        except TimeoutError:
            return False
        except (ssl.SSLError, ConnectionError):
            return True
