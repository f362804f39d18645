"""Reference implementations of the BN254 and BLS12-381 precompiles (EIP-196, EIP-197, EIP-2537), built on py_ecc."""

from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from py_ecc.bls import hash_to_curve

from curve_groups import BLS_G1, BLS_G2, BN_G1, BN_G2, InvalidInput, split, word


class Case(NamedTuple):
    """An input with its expected output, which is None if the call must fail."""

    label: str
    input: bytes
    expected: bytes | None


class Precompile(NamedTuple):
    name: str
    address: int
    reference: Callable[[bytes], bytes]

    def case(self, label, data):
        """A case whose expected output comes from the reference implementation."""
        try:
            return Case(label, data, self.reference(data))
        except InvalidInput:
            return Case(label, data, None)


def add(group, data):
    if len(data) != 2 * group.size:
        raise InvalidInput
    return group.encode(group.total(map(group.decode, split(data, group.size))))


def multiply(group, data):
    terms = [(group.decode_member(term[:-32]), term[-32:]) for term in split(data, group.size + 32)]
    return group.encode(group.total(group.multiply(point, int.from_bytes(scalar, "big")) for point, scalar in terms))


def pairing(g1, g2, data):
    pairs = split(data, g1.size + g2.size)
    points = [(g1.decode_member(pair[: g1.size]), g2.decode_member(pair[g1.size :])) for pair in pairs]
    curve = g1.curve
    product = one = curve.FQ12.one()
    for p, q in points:
        product *= curve.pairing(q, p, final_exponentiate=False)
    return word(product == one or curve.final_exponentiate(product) == one)


def map_to_g1(data):
    return BLS_G1.encode(hash_to_curve.clear_cofactor_G1(hash_to_curve.map_to_curve_G1(BLS_G1.decode_element(data))))


def map_to_g2(data):
    return BLS_G2.encode(hash_to_curve.clear_cofactor_G2(hash_to_curve.map_to_curve_G2(BLS_G2.decode_element(data))))


def padded(size, function):
    """EIP-196 pads a short input with zeros and ignores surplus bytes."""
    return lambda data: function(data[:size].ljust(size, b"\0"))


def not_empty(function):
    """EIP-2537 rejects an empty input."""

    def checked(data):
        if not data:
            raise InvalidInput
        return function(data)

    return checked


BN_ADD = Precompile("BN254_ADD", 0x06, padded(128, partial(add, BN_G1)))
BN_MUL = Precompile("BN254_MUL", 0x07, padded(96, partial(multiply, BN_G1)))
BN_PAIRING = Precompile("BN254_PAIRING", 0x08, partial(pairing, BN_G1, BN_G2))
G1_ADD = Precompile("BLS12_G1ADD", 0x0B, partial(add, BLS_G1))
G1_MSM = Precompile("BLS12_G1MSM", 0x0C, not_empty(partial(multiply, BLS_G1)))
G2_ADD = Precompile("BLS12_G2ADD", 0x0D, partial(add, BLS_G2))
G2_MSM = Precompile("BLS12_G2MSM", 0x0E, not_empty(partial(multiply, BLS_G2)))
BLS_PAIRING = Precompile("BLS12_PAIRING_CHECK", 0x0F, not_empty(partial(pairing, BLS_G1, BLS_G2)))
MAP_TO_G1 = Precompile("BLS12_MAP_FP_TO_G1", 0x10, map_to_g1)
MAP_TO_G2 = Precompile("BLS12_MAP_FP2_TO_G2", 0x11, map_to_g2)
