"""Contracts that call one precompile until their gas is spent.

Both clients cache precompile outputs, so each expensive precompile also has a contract whose inputs are all distinct: the worst case.
"""

import hashlib
import json
import random
from collections.abc import Callable
from dataclasses import dataclass

from figures import ROOT
from traffic import assemble

Instructions = tuple[int | str, ...]

INPUTS = json.loads((ROOT / "Tools/Benchmarks/precompiles.json").read_text())
ADD, ISZERO, CALLDATASIZE, CALLDATACOPY, MLOAD, MSTORE, JUMPI, GAS, PUSH0 = 0x01, 0x15, 0x36, 0x37, 0x51, 0x52, 0x57, 0x5A, 0x5F
STATICCALL, REVERT = 0xFA, 0xFD
POINT_EVALUATION = 10
# By precompile: the offsets of the words that stay valid when they are incremented, such as a hash or a scalar.
COUNTERS = {1: [0], 3: [0], 5: [96], 7: [64], POINT_EVALUATION: [32, 64], 12: [128], 14: [256], 16: [32], 17: [32], 256: [0]}
# By precompile whose input begins with a point: the size of that point, and the precompiles that add and multiply it.
GROUPS = {6: (64, 6, 7), 8: (64, 6, 7), 11: (128, 11, 12), 13: (256, 13, 14), 15: (128, 11, 12)}


@dataclass(frozen=True)
class Caller:
    """A contract, and a function that draws the input of a transaction to it."""

    name: str
    code: bytes
    data: Callable[[random.Random], bytes]


def repeated(label: str, *body: int | str) -> Instructions:
    """Instructions that repeat the body until less than 327,680 gas is left, and then stop."""
    return f"{label}:", *body, 0x62, 5, 0, 0, GAS, 0x11, label, JUMPI, 0x00


def push(*numbers: int) -> Instructions:
    return tuple(byte for number in numbers for byte in (0x61, *number.to_bytes(2, "big")))


def call(address: int, start: int, size: int, output_start: int = 0, output_size: int = 0) -> Instructions:
    return *push(output_size, output_start, size, start, address), GAS, STATICCALL, ISZERO, "failed", JUMPI


def contract(body: Instructions, prologue: Instructions = ()) -> bytes:
    """Copies its input to memory, and repeats the body. Reverts if a call fails."""
    return assemble(CALLDATASIZE, PUSH0, PUSH0, CALLDATACOPY, *prologue, *repeated("next", *body), "failed:", PUSH0, PUSH0, REVERT)


def identity_proof() -> bytes:
    """A point evaluation of p(x) = x, whose proof is the same at every point."""
    setup = (ROOT / "Sources/Chain/CTrustedSetup/trusted-setup").read_bytes()
    proof, commitment = setup[:48], setup[48:96]
    return b"\1" + hashlib.sha256(commitment).digest()[1:] + bytes(64) + commitment + proof


def counting(name: str, address: int, data: bytes) -> Caller:
    offsets, data = COUNTERS[address], identity_proof() if address == POINT_EVALUATION else data
    step = tuple(part for offset in offsets for part in (*push(1, offset), MLOAD, ADD, *push(offset), MSTORE))

    def draw(source: random.Random) -> bytes:
        result, start = bytearray(data), source.randbytes(31)
        for offset in offsets:
            result[offset + 1 : offset + 32] = start
        return bytes(result)

    return Caller(name, contract((*step, *call(address, 0, len(data)))), draw)


def walking(name: str, address: int, data: bytes) -> Caller:
    """The memory holds P, the input, P again and a random scalar k. The input's first point starts at kP, and moves with each call."""
    size, add, multiply = GROUPS[address]
    start = call(multiply, size + len(data), size + 32, size, size)
    if address == add:
        body = call(add, size, len(data), size, size)
    else:
        body = (*call(add, 0, 2 * size, size, size), *call(address, size, len(data)))
    return Caller(name, contract(body, start), lambda source: data[:size] + data + data[:size] + source.randbytes(32))


def callers() -> list[Caller]:
    result = []
    for entry in INPUTS:
        name, address, data = entry["name"], entry["address"], bytes.fromhex(entry["input"])
        result.append(Caller(name, contract(call(address, 0, len(data))), lambda _, data=data: data))
        if address in COUNTERS or address in GROUPS:
            result.append((counting if address in COUNTERS else walking)(f"{name}, distinct inputs", address, data))
    return result
