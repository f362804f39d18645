"""The groups G1 and G2 of BN254 and BLS12-381, with py_ecc's arithmetic and the encodings of EIP-196, EIP-197 and EIP-2537."""

import functools
import itertools

from py_ecc import optimized_bls12_381, optimized_bn128


class InvalidInput(Exception):
    """An input that the precompile must reject."""


class Group:
    """A prime-order subgroup and the curve that contains it. Points are py_ecc's projective triples."""

    def __init__(self, name, curve, degree, cofactor=1, small_orders=()):
        """`degree` is 1 for G1 and 2 for G2. `small_orders` are prime factors of the cofactor."""
        self.name, self.curve, self.degree = name, curve, degree
        self.cofactor, self.small_orders = cofactor, small_orders
        self.modulus, self.order = curve.field_modulus, curve.curve_order
        self.generator, self.infinity, self.b = (
            (curve.G1, curve.Z1, curve.b) if degree == 1 else (curve.G2, curve.Z2, curve.b2)
        )
        self.add, self.multiply, self.negate = curve.add, curve.multiply, curve.neg
        is_bn254 = curve is optimized_bn128
        self.limbs = 4 if is_bn254 else 6
        # The encoded sizes of an integer and of a point, in bytes.
        self.width = 32 if is_bn254 else 64
        self.size = 2 * degree * self.width
        # EIP-197 puts the imaginary part first, EIP-2537 the real part.
        self.direction = -1 if is_bn254 else 1
        self.members = {}

    def element(self, integers):
        """The field element with these coefficients, the real part first."""
        return self.curve.FQ(integers[0]) if self.degree == 1 else self.curve.FQ2(list(integers))

    def encode_element(self, element):
        integers = [element] if self.degree == 1 else element.coeffs[:: self.direction]
        return b"".join(int(integer).to_bytes(self.width, "big") for integer in integers)

    def decode_element(self, data):
        integers = [int.from_bytes(part, "big") for part in split(data, self.width)]
        if len(integers) != self.degree or max(integers) >= self.modulus:
            raise InvalidInput
        return self.element(integers[:: self.direction])

    def encode(self, point):
        if self.curve.is_inf(point):
            return bytes(self.size)
        return b"".join(map(self.encode_element, self.curve.normalize(point)))

    def decode(self, data):
        """A point on the curve, which may be outside the subgroup."""
        if data == bytes(self.size):
            return self.infinity
        x, y = map(self.decode_element, split(data, self.size // 2))
        point = (x, y, x.one())
        if not self.curve.is_on_curve(point, self.b):
            raise InvalidInput
        return point

    def decode_member(self, data):
        """A point in the subgroup. Results are cached, because the check takes 50 ms in G2."""
        point = self.decode(data)
        if data not in self.members:
            self.members[data] = self.cofactor == 1 or self.curve.is_inf(self.multiply(point, self.order))
        if not self.members[data]:
            raise InvalidInput
        return point

    def multiple(self, scalar):
        """The encoding of the generator times `scalar`."""
        scalar %= self.order
        data = self.encode(self.total(point for bit, point in enumerate(self.doublings) if scalar >> bit & 1))
        self.members[data] = True
        return data

    @functools.cached_property
    def doublings(self):
        """The generator times each power of two."""
        return list(itertools.accumulate(range(255), lambda point, _: self.curve.double(point), initial=self.generator))

    def lift(self, integers):
        """A point on the curve with this x coordinate, or None."""
        x = self.element(integers)
        y = self.square_root(x**3 + self.b)
        return None if y is None else (x, y, x.one())

    def square_root(self, square):
        """A square root, or None. Both primes are 3 modulo 4; in Fp2 the root follows from that of the norm."""
        p = self.modulus
        exponent = (p + 1) // 4
        if self.degree == 1:
            candidates = [[pow(int(square), exponent, p)]]
        else:
            a, b = map(int, square.coeffs)
            norm = pow(a * a + b * b, exponent, p)
            reals = [pow((a + sign * norm) * (p + 1) // 2, exponent, p) for sign in (1, -1)]
            candidates = [[real, b * pow(2 * real, -1, p)] for real in reals if real] + [[0, pow(-a, exponent, p)]]
        return next((root for root in map(self.element, candidates) if root * root == square), None)

    def random_point(self, random):
        """A random point on the curve: almost certainly outside the subgroup, unless the cofactor is 1."""
        while True:
            if point := self.lift([random.randrange(self.modulus) for _ in range(self.degree)]):
                return point

    def point_of_order(self, prime, random):
        """A point whose order is `prime`, a factor of the cofactor."""
        rest = self.order * self.cofactor
        assert rest % prime == 0
        while rest % prime == 0:
            rest //= prime
        point = self.infinity
        while self.curve.is_inf(point):
            point = self.multiply(self.random_point(random), rest)
        for _ in range(2):
            multiple = self.multiply(point, prime)
            if self.curve.is_inf(multiple):
                return point
            point = multiple
        raise AssertionError(f"the cofactor of {self.name} is wrong")

    def total(self, points):
        return functools.reduce(self.add, points, self.infinity)


def split(data, size):
    """Cuts `data` into parts of `size` bytes. A remainder makes the input invalid."""
    if len(data) % size:
        raise InvalidInput
    return [data[start : start + size] for start in range(0, len(data), size)]


def word(integer):
    return integer.to_bytes(32, "big")


# The parameters from which the curves are constructed.
BN_X = 0x44E992B44A6909F1
BLS_X = -0xD201000000010000
BLS_G2_COFACTOR = sum(factor * BLS_X**power for power, factor in enumerate([13, -4, -4, 6, -4, 0, 5, -4, 1])) // 9

BN_G1 = Group("BN254 G1", optimized_bn128, 1)
BN_G2 = Group("BN254 G2", optimized_bn128, 2, 2 * BN_G1.modulus - BN_G1.order, (10069, 5864401, 1875725156269))
BLS_G1 = Group("BLS12-381 G1", optimized_bls12_381, 1, (BLS_X - 1) ** 2 // 3, (3, 11, 10177, 859267, 52437899))
BLS_G2 = Group("BLS12-381 G2", optimized_bls12_381, 2, BLS_G2_COFACTOR, (13, 23, 2713, 11953, 262069))
