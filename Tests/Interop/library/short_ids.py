"""The short IDs of st.txids/1 (docs/specs/txids-1.md), written from the specification."""

import struct

MASK = (1 << 64) - 1
ID_BYTES = 6


def rotated(word: int, bits: int) -> int:
    return (word << bits | word >> (64 - bits)) & MASK


def sip_rounds(state: tuple[int, int, int, int], count: int) -> tuple[int, int, int, int]:
    a, b, c, d = state
    for _ in range(count):
        a, c = (a + b) & MASK, (c + d) & MASK
        b, d = rotated(b, 13) ^ a, rotated(d, 16) ^ c
        a, c = (rotated(a, 32) + d) & MASK, (c + b) & MASK
        b, d = rotated(b, 17) ^ c, rotated(d, 21) ^ a
        c = rotated(c, 32)
    return a, b, c, d


def short_id(salt: tuple[int, int], transaction_hash: bytes) -> bytes:
    """The low 48 bits of the SipHash-2-4 of a hash, little-endian."""
    constants = struct.unpack(">4Q", b"somepseudorandomlygeneratedbytes")
    a, b, c, d = (constant ^ salt[index % 2] for index, constant in enumerate(constants))
    for word in (*struct.unpack("<4Q", transaction_hash), 32 << 56):
        a, b, c, d = sip_rounds((a, b, c, d ^ word), 2)
        a ^= word
    a, b, c, d = sip_rounds((a, b, c ^ 0xFF, d), 4)
    return (a ^ b ^ c ^ d).to_bytes(8, "little")[:ID_BYTES]
