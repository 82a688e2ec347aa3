"""Small batches that decompress to a great many zeros, packed by hand in every codec."""

import struct
import zlib

from Harness import kafka

MIB = 1 << 20


def record(zeros, delta):
    """A record with a value of `zeros` zeros, in three parts: the bytes before them, their number, and the bytes
    after them."""
    inner = b"\0" + kafka.varint(0) + kafka.varint(delta) + kafka.varint(-1) + kafka.varint(zeros)
    behind = kafka.varint(0)
    return kafka.varint(len(inner) + zeros + len(behind)) + inner, zeros, behind


def zstd(parts):
    """A Zstandard frame without a content size, consisting of raw and RLE blocks."""
    blocks = []
    for part in parts:
        if isinstance(part, int):
            whole, rest = divmod(part, 128 << 10)
            blocks += [(1, 128 << 10, b"\0")] * whole + [(1, rest, b"\0")] * (rest > 0)
        else:
            blocks.append((0, len(part), part))
    frame = b"\x28\xb5\x2f\xfd\x00\x38"
    for number, (kind, size, content) in enumerate(blocks):
        head = (number == len(blocks) - 1) | kind << 1 | size << 3
        frame += struct.pack("<I", head)[:3] + content
    return frame


def gzip(parts):
    """A gzip stream, compressed piece by piece."""
    packer = zlib.compressobj(9, zlib.DEFLATED, 31)
    return b"".join(
        packer.compress(bytes(part) if isinstance(part, int) else part) for part in parts
    ) + packer.flush()


def empty_gzip(size):
    """A gzip stream of about `size` bytes that holds nothing. Each of its blocks has codes of its own, which take time."""
    blocks = bytes.fromhex("04c081000000000090ff6b100007020000000040feaf41001c080000000000f9bf060170200000000000e4ff1a")
    return bytes.fromhex("1f8b08000000000000ff") + blocks * (size // len(blocks)) + b"\3" + bytes(9)


def lz4(parts):
    """An LZ4 frame with independent blocks of at most 4 MiB."""
    whole = b"".join(bytes(part) if isinstance(part, int) else part for part in parts)
    frame = b"\x04\x22\x4d\x18\x60\x70\x73"
    for start in range(0, len(whole), 4 * MIB):
        block = lz4_block(whole[start : start + 4 * MIB])
        frame += struct.pack("<I", len(block)) + block
    return frame + bytes(4)


def lz4_block(content):
    """Literals up to the longest run of zeros, a match for the run, and literals for the rest."""
    run = content.find(bytes(64))
    before = content[: run + 1]
    zeros = len(content) - len(content[run:].lstrip(b"\0")) - len(before)
    zeros = min(zeros, len(content) - len(before) - 12)
    behind = content[len(before) + zeros :]

    def token(literals, match):
        first = min(literals, 15) << 4 | min(match, 15)
        return bytes([first])

    def more(number):
        if number < 15:
            return b""
        return b"\xff" * ((number - 15) // 255) + bytes([(number - 15) % 255])

    block = token(len(before), zeros - 4) + more(len(before)) + before + b"\x01\x00" + more(zeros - 4)
    return block + token(len(behind), 0) + more(len(behind)) + behind


def snappy(parts):
    """A raw snappy block."""
    out, total = b"", sum(part if isinstance(part, int) else len(part) for part in parts)
    for part in parts:
        if isinstance(part, bytes):
            out += bytes([(len(part) - 1) << 2]) + part
            continue
        out += b"\0\0"
        whole, rest = divmod(part - 1, 64)
        out += (bytes([63 << 2 | 2]) + b"\x01\x00") * whole
        out += bytes([(rest - 1) << 2 | 2]) + b"\x01\x00" if rest else b""
    return snappy_size(total) + out


def snappy_size(number):
    size = b""
    while number > 0x7F:
        size, number = size + bytes([number & 0x7F | 0x80]), number >> 7
    return size + bytes([number])


def snappy_far(plain, period):
    """A raw snappy block of bytes that mostly repeat after `period`, which may be more than an encoder's window."""
    out, literal = [snappy_size(len(plain))], 0
    for start in range(period, len(plain) + 64, 64):
        is_repeated = start + 64 <= len(plain) and plain[start : start + 64] == plain[start - period : start - period + 64]
        end = min(start, len(plain))
        if literal < end and (is_repeated or end == len(plain)):
            out.append(bytes([62 << 2]) + (end - literal - 1).to_bytes(3, "little") + plain[literal:end])
            literal = end
        if is_repeated:
            out.append(bytes([63 << 2 | 2]) + period.to_bytes(2, "little"))
            literal = start + 64
    return b"".join(out)


CODECS = {"gzip": (1, gzip), "snappy": (2, snappy), "lz4": (3, lz4), "zstd": (4, zstd)}


def bomb(codec, count, zeros):
    """A valid batch of `count` records with `zeros` zeros each."""
    number, pack = CODECS[codec]
    parts = [part for delta in range(count) for part in record(zeros, delta)]
    packed = pack(parts)
    return kafka.encode([kafka.Record(b"")] * count, codec=number, compress=lambda _: packed)
