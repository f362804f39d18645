"""Blobs with valid KZG proofs (EIP-4844), without the seconds that loading the trusted setup takes.

Blob k is the polynomial k * x. Its commitment is k * [tau], and its proof is k * [1] at every evaluation point.
"""

import hashlib
from dataclasses import dataclass
from functools import cache

# BLS12-381: the modulus of the base field and the order of the group.
MODULUS = 0x1A0111EA397FE69A4B1BA7B6434BACD764774B84F38512BF6730D2A0F6B0F6241EABFFFEB153FFFFB9FEFFFFFFFFAAAB
ORDER = 0x73EDA753299D7D483339D80809A1D80553BDA402FFFE5BFEFFFFFFFF00000001
# The x coordinates of [1] and [tau], the first two G1 points of the trusted setup in monomial form.
ONE_X = 0x17F1D3A73197D7942695638C4FA9AC0FC3688C4F9774B905A14E3A3F171BAC586C55E83FF97A1AEFFB3AF00ADB22C6BB
TAU_X = 0x0D3EB50121139AA34DB1D545093AC9374AB7BCA2C0F3BF28E27C8DCD8FC7CB42D25926FC0C97B336E9F0FB35E5A04C81
FIELD_ELEMENTS = 4096

Point = tuple[int, int]


@dataclass(frozen=True)
class Blob:
    data: bytes
    commitment: bytes
    proof: bytes

    @property
    def versioned_hash(self) -> bytes:
        return b"\1" + hashlib.sha256(self.commitment).digest()[1:]


def decompress(x: int, has_larger_y: bool) -> Point:
    y = pow(x**3 + 4, (MODULUS + 1) // 4, MODULUS)
    return x, y if (2 * y > MODULUS) == has_larger_y else MODULUS - y


def compress(point: Point) -> bytes:
    return (point[0] | 1 << 383 | (2 * point[1] > MODULUS) << 381).to_bytes(48, "big")


def multiply(point: Point, factor: int) -> Point:
    """Multiplies by repeated addition, because the factors are small."""
    x, y = point
    for _ in range(factor - 1):
        rise, run = (3 * x * x, 2 * y) if (x, y) == point else (y - point[1], x - point[0])
        slope = rise * pow(run, -1, MODULUS)
        next_x = (slope * slope - x - point[0]) % MODULUS
        x, y = next_x, (slope * (x - next_x) - y) % MODULUS
    return x, y


@cache
def domain() -> list[int]:
    """Returns the roots of unity in bit-reversed order."""
    root, powers = pow(7, (ORDER - 1) // FIELD_ELEMENTS, ORDER), [1]
    while len(powers) < FIELD_ELEMENTS:
        powers.append(powers[-1] * root % ORDER)
    return [powers[int(f"{index:012b}"[::-1], 2)] for index in range(FIELD_ELEMENTS)]


@cache
def blob(k: int) -> Blob:
    data = b"".join((k * x % ORDER).to_bytes(32, "big") for x in domain())
    return Blob(data, compress(multiply(decompress(TAU_X, True), k)), compress(multiply(decompress(ONE_X, False), k)))
