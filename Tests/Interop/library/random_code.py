"""Random contracts, made of fragments that are valid by themselves, and inputs of all precompiled contracts."""

import hashlib

TOP = 2**256 - 1

# Instructions by what they take from the stack; each gives one value.
NULLARY = {
    "ADDRESS": 0x30, "ORIGIN": 0x32, "CALLER": 0x33, "CALLVALUE": 0x34, "CALLDATASIZE": 0x36, "CODESIZE": 0x38,
    "GASPRICE": 0x3A, "RETURNDATASIZE": 0x3D, "COINBASE": 0x41, "TIMESTAMP": 0x42, "NUMBER": 0x43, "PREVRANDAO": 0x44,
    "GASLIMIT": 0x45, "CHAINID": 0x46, "SELFBALANCE": 0x47, "BASEFEE": 0x48, "BLOBBASEFEE": 0x4A, "PC": 0x58,
    "MSIZE": 0x59, "GAS": 0x5A,
}  # fmt: skip
UNARY = {"ISZERO": 0x15, "NOT": 0x19, "CLZ": 0x1E, "CALLDATALOAD": 0x35, "BLOCKHASH": 0x40, "BLOBHASH": 0x49}
BINARY = {
    "ADD": 0x01, "MUL": 0x02, "SUB": 0x03, "DIV": 0x04, "SDIV": 0x05, "MOD": 0x06, "SMOD": 0x07, "EXP": 0x0A,
    "SIGNEXTEND": 0x0B, "LT": 0x10, "GT": 0x11, "SLT": 0x12, "SGT": 0x13, "EQ": 0x14, "AND": 0x16, "OR": 0x17,
    "XOR": 0x18, "BYTE": 0x1A, "SHL": 0x1B, "SHR": 0x1C, "SAR": 0x1D,
}  # fmt: skip
TERNARY = {"ADDMOD": 0x08, "MULMOD": 0x09}
OF_ACCOUNT = {"BALANCE": 0x31, "EXTCODESIZE": 0x3B, "EXTCODEHASH": 0x3F}
POP, MLOAD, MSTORE, MSTORE8, SLOAD, SSTORE, JUMP, JUMPI, JUMPDEST = 0x50, 0x51, 0x52, 0x53, 0x54, 0x55, 0x56, 0x57, 0x5B
TLOAD, TSTORE, MCOPY, KECCAK256, LOG0, DUP1, SWAP1 = 0x5C, 0x5D, 0x5E, 0x20, 0xA0, 0x80, 0x90
CALLDATACOPY, CODECOPY, EXTCODECOPY, RETURNDATACOPY, RETURNDATASIZE, GAS = 0x37, 0x39, 0x3C, 0x3E, 0x3D, 0x5A
CREATE, CALL, CALLCODE, RETURN, DELEGATECALL, CREATE2, STATICCALL = 0xF0, 0xF1, 0xF2, 0xF3, 0xF4, 0xF5, 0xFA
REVERT, INVALID, SELFDESTRUCT, STOP = 0xFD, 0xFE, 0xFF, 0x00


class Program:
    """Writes one contract. Between two statements the stack is as high as before, unless a value was left for DUP."""

    def __init__(self, random, accounts, inputs, depth=0):
        self.random, self.accounts, self.inputs, self.depth = random, accounts, inputs, depth
        self.code, self.height = bytearray(), 0

    def op(self, *codes):
        self.code += bytes(codes)

    def push(self, number):
        size = max((number.bit_length() + 7) // 8, 0 if self.random.random() < 0.5 else 1)
        self.code += bytes([0x5F + size]) + number.to_bytes(size, "big")

    def call_with(self, code, *values):
        """An instruction with its arguments, of which the first is on top. None is a random value."""
        for count, value in enumerate(reversed(values)):
            self.height += count and 1
            self.push(value) if value is not None else self.value()
        self.height -= len(values) - 1
        self.op(code)

    # Values

    def number(self):
        random = self.random
        kind = random.randrange(8)
        if kind < 3:
            return random.randrange(0, 40)
        if kind == 3:
            return (1 << random.randrange(256)) - random.randrange(2)
        if kind == 4:
            return TOP - random.randrange(40)
        if kind == 5:
            return random.choice([1 << 255, (1 << 255) - 1, (1 << 64) - 1, 1 << 64, 1 << 128, 0xFF << 248])
        return random.getrandbits(random.choice([8, 16, 32, 64, 128, 160, 255, 256]))

    def offset(self):
        """Where in the memory: mostly near its beginning."""
        return self.random.choice([0, 1, 31, 32, 64, 96, 160, self.random.randrange(700), self.random.randrange(6000)])

    def size(self):
        return self.random.choice([0, 1, 4, 31, 32, 33, 64, 96, self.random.randrange(400)])

    def slot(self):
        return self.random.randrange(6)

    def account(self):
        return self.random.choice(self.accounts)

    def value(self, deep=0):
        """Leaves one random value on the stack. The caller counts it."""
        random = self.random
        kind = random.randrange(20) if deep < 3 else random.randrange(7)
        if kind < 4:
            self.push(self.number())
        elif kind < 6:
            self.op(random.choice(list(NULLARY.values())))
        elif kind == 6:
            if self.height:
                self.op(DUP1 + random.randrange(min(self.height, 16)))
            else:
                self.push(0)
        elif kind < 14:
            table, count = random.choice([(UNARY, 1), (BINARY, 2), (BINARY, 2), (BINARY, 2), (TERNARY, 3)])
            code = random.choice(list(table.values()))
            for i in range(count):
                self.value(deep + 1)
                self.height += 1
            self.height -= count
            self.op(code)
        elif kind == 14:
            self.push(self.account())
            self.op(random.choice(list(OF_ACCOUNT.values())))
        elif kind < 17:
            self.push(self.slot())
            self.op(SLOAD if kind == 15 else TLOAD)
        elif kind == 17:
            self.push(self.offset())
            self.op(MLOAD)
        else:
            self.push(self.size())
            self.push(self.offset())
            self.op(KECCAK256)

    # Statements

    def statements(self, count):
        for _ in range(count):
            self.statement()

    def statement(self):
        random = self.random
        kinds = [
            (self.store, 20), (self.store_memory, 12), (self.copy, 8), (self.log, 4), (self.call, 14), (self.precompile, 12),
            (self.condition, 6), (self.loop, 4), (self.create, 3 if self.depth < 2 else 0), (self.shuffle, 5), (self.keep, 4),
            (self.end, 1), (self.rubbish, 0.3),
        ]  # fmt: skip
        random.choices([kind for kind, _ in kinds], [weight for _, weight in kinds])[0]()

    def store(self):
        self.call_with(self.random.choice([SSTORE, SSTORE, TSTORE]), self.slot(), self.random.choice([None, None, 0, 1]))

    def store_memory(self):
        self.call_with(self.random.choice([MSTORE, MSTORE, MSTORE8]), self.offset(), None)

    def copy(self):
        random, size = self.random, self.size()
        kind = random.randrange(5)
        if kind == 0:
            self.call_with(MCOPY, self.offset(), self.offset(), size)
        elif kind < 3:
            source = random.choice([0, self.offset(), self.number()])
            self.call_with(random.choice([CALLDATACOPY, CODECOPY]), self.offset(), source, size)
        elif kind == 3:
            self.call_with(EXTCODECOPY, self.account(), self.offset(), self.size(), size)
        elif random.random() < 0.1:
            self.call_with(RETURNDATACOPY, self.offset(), 0, size)  # It may be too much.
        else:
            self.op(RETURNDATASIZE)
            self.push(0)
            self.push(self.offset())
            self.op(RETURNDATACOPY)

    def log(self):
        topics = self.random.randrange(5)
        self.call_with(LOG0 + topics, self.offset(), self.size(), *[None] * topics)

    def call(self, target=None, sizes=None, output=None):
        """A call of another account, whose success is stored or becomes part of a value."""
        random = self.random
        kind = random.choice([CALL, CALL, CALL, CALLCODE, DELEGATECALL, STATICCALL])
        start, size = sizes or (self.offset(), self.size())
        self.push(self.size() if output is None else output)
        self.push(self.offset())
        self.push(size)
        self.push(start)
        if kind in (CALL, CALLCODE):
            self.push(random.choice([0, 0, 0, 1, 1000]))
        self.push(self.account() if target is None else target)
        if random.random() < 0.6:
            self.op(GAS)
        else:
            self.push(random.choice([0, 700, 2300, 10_000, 50_000, 300_000]))
        self.op(kind)
        self.keep_result()

    def keep_result(self):
        if self.random.random() < 0.5:
            self.push(self.slot())
            self.op(SSTORE)
        else:
            self.op(POP)

    def precompile(self):
        """Writes an input into the memory, and calls with it. Its output goes into a slot."""
        address, data = self.inputs.some(self.random)
        start = self.random.choice([0, 0, 32, 100])
        for i in range(0, len(data), 32):
            self.push(int.from_bytes(data[i : i + 32].ljust(32, b"\0"), "big"))
            self.push(start + i)
            self.op(MSTORE)
        self.call(address, (start, len(data)), self.random.choice([0, 32, 64, 256]))
        self.op(RETURNDATASIZE)
        self.push(0)
        self.push(start)
        self.op(RETURNDATACOPY, RETURNDATASIZE)
        self.push(start)
        self.op(KECCAK256)
        self.push(self.slot())
        self.op(SSTORE)

    def jump(self, code):
        """A jump to a place that is set later."""
        self.op(0x61, 0, 0, code)
        return len(self.code) - 3

    def land(self, jump):
        self.code[jump : jump + 2] = len(self.code).to_bytes(2, "big")
        self.op(JUMPDEST)

    def condition(self):
        self.value()
        jump = self.jump(JUMPI)
        height = self.height
        self.statements(self.random.randrange(1, 3))
        self.drop(height)
        self.land(jump)

    def drop(self, height):
        """The values that were kept since then, so that both ways join with the same stack."""
        self.op(*[POP] * (self.height - height))
        self.height = height

    def loop(self):
        self.push(self.random.randrange(1, 5))
        self.height += 1
        height, start = self.height, len(self.code)
        self.op(JUMPDEST)
        self.statements(self.random.randrange(1, 3))
        self.drop(height)
        self.push(1)
        self.op(SWAP1, 0x03, DUP1, 0x61, *start.to_bytes(2, "big"), JUMPI, POP)
        self.height -= 1

    def create(self):
        """A new contract, whose code is written into the memory; then it is called."""
        random = self.random
        code = initial_code(random, self.accounts, self.inputs, self.depth + 1)
        for i in range(0, len(code), 32):
            self.push(int.from_bytes(code[i : i + 32].ljust(32, b"\0"), "big"))
            self.push(i)
            self.op(MSTORE)
        if random.random() < 0.5:
            self.push(random.randrange(3))
            self.push(len(code))
            self.push(0)
            self.push(random.choice([0, 0, 1]))
            self.op(CREATE2)
        else:
            self.push(len(code))
            self.push(0)
            self.push(random.choice([0, 0, 1]))
            self.op(CREATE)
        for _ in range(4):
            self.push(0)
        self.push(random.choice([0, 0, 1]))
        self.op(0x85, GAS, CALL)
        self.keep_result()
        self.keep_result()

    def shuffle(self):
        count = self.random.randrange(2, 17)
        for _ in range(count):
            self.push(self.number())
        for _ in range(3):
            self.op(SWAP1 + self.random.randrange(count - 1))
        self.push(self.slot())
        self.op(SSTORE, *[POP] * (count - 1))

    def keep(self):
        """Leaves a value on the stack for later."""
        self.value()
        self.height += 1

    def end(self):
        random = self.random
        kind = random.randrange(10)
        if kind < 4:
            self.call_with(RETURN, self.offset(), self.size())
        elif kind < 7:
            self.call_with(REVERT, self.offset(), self.size())
        elif kind == 7:
            self.push(self.account())
            self.op(SELFDESTRUCT)
        else:
            self.op(random.choice([STOP, INVALID]))

    def rubbish(self):
        self.code += self.random.randbytes(self.random.randrange(1, 6))


def contract(random, accounts, inputs, depth=0):
    program = Program(random, accounts, inputs, depth)
    program.statements(random.randrange(1, 4) if depth else random.randrange(3, 11))
    if random.random() < 0.8:
        program.call_with(random.choice([RETURN, RETURN, RETURN, REVERT]), program.offset(), program.size())
    return bytes(program.code)


def initial_code(random, accounts, inputs, depth=1):
    """Code that creates a contract, mostly one whose code is a random program."""
    program = Program(random, accounts, inputs, depth)
    program.statements(random.randrange(3))
    code = contract(random, accounts, inputs, depth + 1) if random.random() < 0.9 else random.randbytes(40)
    if random.random() < 0.05:
        code = b"\xef" + code
    # The code to be stored is at the end of this one.
    start = len(program.code) + 13
    program.op(0x61, *len(code).to_bytes(2, "big"), 0x61, *start.to_bytes(2, "big"), 0x5F, CODECOPY)
    program.op(0x61, *len(code).to_bytes(2, "big"), 0x5F, RETURN)
    return bytes(program.code) + code


def caller(target, gas):
    """A contract that passes its input to another one, and stores how that ended, what it gave and the gas that is left."""
    program = bytes([0x36, 0x5F, 0x5F, CALLDATACOPY, 0x5F, 0x5F, 0x36, 0x5F, 0x34, 0x73]) + target.to_bytes(20, "big")
    program += bytes([0x62]) + gas.to_bytes(3, "big") + bytes([CALL, GAS, 0x60, 0, SSTORE, 0x60, 1, SSTORE])
    program += bytes([RETURNDATASIZE, 0x5F, 0x5F, RETURNDATACOPY, RETURNDATASIZE, 0x5F, KECCAK256, 0x60, 2, SSTORE])
    return program + bytes([RETURNDATASIZE, 0x60, 3, SSTORE, STOP])


class Inputs:
    """Inputs of the precompiled contracts, most of them valid. There are few of those that take long to compute."""

    def __init__(self, random):
        self.all = [(address, list(make(random))) for address, make in PRECOMPILES]

    def some(self, random):
        address, inputs = random.choice(self.all)
        data = random.choice(inputs)
        kind = random.randrange(25)
        if kind == 0 and data:
            data = data[: random.randrange(len(data))]
        elif kind == 1:
            data += random.randbytes(random.randrange(1, 40))
        return address, data


def word(*numbers):
    return b"".join(number.to_bytes(32, "big") for number in numbers)


def recovery(random):
    from coincurve import PrivateKey

    for i in range(30):
        digest = random.randbytes(32)
        signature = PrivateKey(random.randbytes(32)).sign_recoverable(digest, hasher=None)
        v = 27 + signature[64] if i % 10 else random.choice([0, 26, 29, TOP])
        yield digest + word(v) + signature[:64]


def texts(random):
    yield b""
    for _ in range(30):
        yield random.randbytes(random.randrange(300))


def powers(random):
    for i in range(60):
        sizes = [random.choice([0, 1, 2, 31, 32, 33, 64, 100]) for _ in range(3)]
        numbers = [random.randbytes(size) for size in sizes]
        if i % 6 == 0 and sizes[2]:
            numbers[2] = numbers[2][:-1] + bytes([numbers[2][-1] & 0xFE])  # an even modulus
        yield word(*sizes) + b"".join(numbers)


def bn254_point(random):
    from py_ecc.optimized_bn128 import G1, multiply, normalize

    x, y = normalize(multiply(G1, random.randrange(1, 10**9)))
    return word(int(x), int(y))


def bn254_twist_point(number):
    from py_ecc.optimized_bn128 import G2, multiply, normalize

    x, y = normalize(multiply(G2, number))
    return word(int(x.coeffs[1]), int(x.coeffs[0]), int(y.coeffs[1]), int(y.coeffs[0]))


def bn254_sums(random):
    for i in range(30):
        first = bn254_point(random)
        yield first + [bn254_point(random), first, bytes(64), word(1, 3)][i % 4]


def bn254_products(random):
    for i in range(30):
        yield bn254_point(random) + word(random.choice([0, 1, 2, TOP, random.getrandbits(256)]))


def bn254_pairings(random):
    from py_ecc.optimized_bn128 import G1, field_modulus, multiply, normalize

    yield b""
    for i in range(1, 7):
        x, y = (int(n) for n in normalize(multiply(G1, i)))
        other = [int(n) for n in normalize(multiply(G1, 2 * i))]
        good = word(x, y) + bn254_twist_point(2) + word(other[0], field_modulus - other[1]) + bn254_twist_point(1)
        yield good
        yield good[:192] if i % 2 else good[:256] + word(1, 2, 3, 4)


def blake2(random):
    for i in range(30):
        rounds = random.choice([0, 1, 12, 300])
        yield rounds.to_bytes(4, "big") + random.randbytes(208) + bytes([random.choice([0, 1, 1, 2])])


# The commitment to the polynomial X, by the ceremony of EIP-4844.
TAU = 0xAD3EB50121139AA34DB1D545093AC9374AB7BCA2C0F3BF28E27C8DCD8FC7CB42D25926FC0C97B336E9F0FB35E5A04C81


def evaluations(random):
    """Of polynomials a X + b: their quotient by X - z is a. At zero and zero, both points are the one at infinity."""
    from py_ecc.bls.point_compression import compress_G1, decompress_G1
    from py_ecc.optimized_bls12_381 import G1, add, curve_order, multiply

    tau = decompress_G1(TAU)
    for i in range(8):
        a, b, z = (random.randrange(curve_order) if i else 0 for _ in range(3))
        commitment = compress_G1(add(multiply(tau, a), multiply(G1, b))).to_bytes(48, "big")
        proof = compress_G1(multiply(G1, a)).to_bytes(48, "big")
        value = (a * z + b + (i % 4 == 3)) % curve_order
        yield b"\x01" + hashlib.sha256(commitment).digest()[1:] + word(z, value) + commitment + proof
    yield bytes(32) + word(1, 0) + commitment + proof


def field(number):
    return number.to_bytes(64, "big")


def bls_point(number, negative=False):
    from py_ecc.optimized_bls12_381 import G1, field_modulus, multiply, normalize

    x, y = (int(n) for n in normalize(multiply(G1, number)))
    return field(x) + field(field_modulus - y if negative else y)


def bls_twist_point(number):
    from py_ecc.optimized_bls12_381 import G2, multiply, normalize

    x, y = normalize(multiply(G2, number))
    return b"".join(field(int(n)) for n in (*x.coeffs, *y.coeffs))


def bls_sums(point, zero):
    def make(random):
        for i in range(12):
            first = point(random.randrange(1, 2**64))
            yield first + [point(random.randrange(1, 2**64)), first, zero, first[:-1] + bytes([first[-1] ^ 1])][i % 4]

    return make


def bls_products(point):
    def make(random):
        for i in range(8):
            terms = [point(random.randrange(1, 2**64)) + word(random.getrandbits(256)) for _ in range(i % 4)]
            yield b"".join(terms)

    return make


def bls_pairings(random):
    for i in range(1, 5):
        good = bls_point(2 * i) + bls_twist_point(1) + bls_point(i, negative=True) + bls_twist_point(2)
        yield good
        yield good[:384] if i % 2 else good[:-1] + b"\1"


def bls_fields(count):
    def make(random):
        for _ in range(6):
            yield b"".join(field(random.getrandbits(380)) for _ in range(count))
        yield field(2**383) * count

    return make


def p256_signatures(random):
    from cryptography.hazmat.primitives import hashes
    from cryptography.hazmat.primitives.asymmetric import ec
    from cryptography.hazmat.primitives.asymmetric.utils import (
        Prehashed,
        decode_dss_signature,
    )

    for i in range(20):
        key = ec.derive_private_key(random.getrandbits(250) + 1, ec.SECP256R1())
        digest, public = random.randbytes(32), key.public_key().public_numbers()
        signing = ec.ECDSA(Prehashed(hashes.SHA256()), deterministic_signing=True)
        r, s = decode_dss_signature(key.sign(digest, signing))
        yield digest + word(r, s ^ (i % 5 == 0), public.x, public.y)


PRECOMPILES = [
    (0x01, recovery), (0x02, texts), (0x03, texts), (0x04, texts), (0x05, powers), (0x06, bn254_sums), (0x07, bn254_products),
    (0x08, bn254_pairings), (0x09, blake2), (0x0A, evaluations), (0x0B, bls_sums(bls_point, bytes(128))),
    (0x0C, bls_products(bls_point)), (0x0D, bls_sums(bls_twist_point, bytes(256))), (0x0E, bls_products(bls_twist_point)),
    (0x0F, bls_pairings), (0x10, bls_fields(1)), (0x11, bls_fields(2)), (0x100, p256_signatures),
]  # fmt: skip
