"""Seeded and edge inputs for the BN254 and BLS12-381 precompiles."""

import itertools

import curve_reference as reference
from curve_groups import BLS_G1, BLS_G2, BLS_X, BN_G1, BN_G2, BN_X, word
from curve_reference import Case

# Field elements that the SWU map sends into the kernel of G1's 11-isogeny, so that the result is the point at infinity.
ISOGENY_KERNEL = [
    0x598C1367BBD9D3B73DFEFB263A117BCDBCB4C7A282897D4A20589AD2EA80DA73B23A465E2C291E7EF0FDE593438F513,
    0x68951D10BE6961019AA800A51CF48B707FC9E40700510406BE9242D0C8DD866AFDEC0D66F9DC2CF1DC944702EC161BB,
    0xB3F3F9519FF3AB349E4FFC214F99998A697B02358FCFE44830E29129F58D6F9154A23FD14DFA660A75D4AAEC9B607C3,
]


def carry_values(modulus, limbs):
    """Residues that stress carries: near 0, the modulus and limb boundaries, and with all-ones limbs.

    Fields are stored in Montgomery form, so each pattern also occurs divided by the Montgomery radix.
    """
    patterns = [0, 1, 2, modulus - 1, modulus - 2, modulus // 2, modulus // 2 + 1, 2 ** (modulus.bit_length() - 1) - 1]
    for shift in range(64, 64 * limbs, 64):
        patterns += [2**shift - 1, 2**shift, modulus - 2**shift, (modulus >> shift << shift) - 1, 2**shift - 2 ** (shift - 64)]
    inverse_radix = pow(2, -64 * limbs, modulus)
    return list(dict.fromkeys(patterns + [pattern * inverse_radix % modulus for pattern in patterns]))


def boundary_scalars(group):
    """Scalars at and above the group order, and the smallest ones."""
    order = group.order
    return [0, 1, 2, order - 1, order, order + 1, 2 * order, 2**256 // order * order, 2**255, 2**256 - 1]


def split_scalars(group):
    """Scalars around the eigenvalues of the endomorphisms, where the GLV and GLS decompositions have their boundaries."""
    if group is BN_G1:
        eigenvalue = 36 * BN_X**3 + 18 * BN_X**2 + 6 * BN_X + 1
        centers = [eigenvalue, group.order - eigenvalue, 2 * BN_X + 1, 6 * BN_X**2 + 2 * BN_X]
    else:
        centers = [(-BLS_X) ** power for power in (1, 2, 3)] + [group.order - BLS_X**2]
    return [center + offset for center in [*centers, group.order // 2, 2**127, 2**128] for offset in (-1, 0, 1)]


class CurveCases:
    """Generates the cases. The quick set samples the lists whose expected values are slow to compute; the long set takes all."""

    def __init__(self, random, is_long):
        self.random, self.is_long = random, is_long
        self.rounds = 20 if is_long else 1
        self.outsiders = {group: list(self.outside_subgroup(group)) for group in (BN_G1, BN_G2, BLS_G1, BLS_G2)}

    def all(self):
        """Each precompile with its cases."""
        for precompile, generate, *groups in [
            (reference.BN_ADD, self.additions, BN_G1),
            (reference.BN_MUL, self.multiplications, BN_G1),
            (reference.BN_PAIRING, self.pairings, BN_G1, BN_G2),
            (reference.G1_ADD, self.additions, BLS_G1),
            (reference.G1_MSM, self.multi_scalar_multiplications, BLS_G1),
            (reference.G2_ADD, self.additions, BLS_G2),
            (reference.G2_MSM, self.multi_scalar_multiplications, BLS_G2),
            (reference.BLS_PAIRING, self.pairings, BLS_G1, BLS_G2),
            (reference.MAP_TO_G1, self.maps, BLS_G1),
            (reference.MAP_TO_G2, self.maps, BLS_G2),
        ]:
            yield precompile, list(generate(precompile.case, *groups))

    def sample(self, items, count):
        return items if self.is_long else self.random.sample(items, min(count, len(items)))

    def scalar(self, group):
        return self.random.randrange(1, group.order)

    def carry_elements(self, group):
        """The coefficients of field elements that are made of `carry_values`."""
        values = carry_values(group.modulus, group.limbs)
        if group.degree == 1:
            return [[value] for value in values]
        return [pair for value in values for pair in ([value, 0], [0, value], [value, value], [value, self.random.choice(values)])]

    def carry_points(self, group):
        """Points on the curve whose x coordinates stress carries."""
        return [point for point in map(group.lift, self.carry_elements(group)) if point]

    def outside_subgroup(self, group):
        """Points on the curve but outside the subgroup. Those of small order make scalar multiplication reach infinity early."""
        if group.cofactor == 1:
            return
        for _ in range(self.rounds):
            yield "a point outside the subgroup", group.encode(group.random_point(self.random))
        for prime in group.small_orders if self.is_long else group.small_orders[: 2 // group.degree]:
            point = group.point_of_order(prime, self.random)
            yield f"a point of order {prime}", group.encode(point)
            yield f"the generator plus a point of order {prime}", group.encode(group.add(group.generator, point))

    def non_canonical(self, group, data):
        """`data` with each of its integers out of range in turn. Most variants keep the residue, or the low limbs."""
        for start in range(0, len(data), group.width):
            end = start + group.width
            value = int.from_bytes(data[start:end], "big")
            variants = [("all ones", 2 ** (64 * group.limbs) - 1)]
            for bit in sorted({group.modulus.bit_length(), 64 * group.limbs - 1, 64 * group.limbs, 8 * group.width - 1}):
                if bit < 8 * group.width:
                    variants.append((f"with bit {bit}", value | 1 << bit))
            # The last variant has the highest bit set, which is padding in EIP-2537.
            for label, variant in [("plus the modulus", value + group.modulus), *self.sample(variants[:-1], 1), variants[-1]]:
                yield f"integer {start // group.width} {label}", data[:start] + variant.to_bytes(group.width, "big") + data[end:]

    def bad_points(self, group):
        """Encodings that are not in the subgroup: out of range, off the curve, or merely outside the subgroup."""
        point, half = group.multiple(self.scalar(group)), group.size // 2
        yield from self.non_canonical(group, point)
        for label, data in self.sample(list(self.non_canonical(group, bytes(group.size))), 4):
            yield f"infinity, {label}", data
        x, y, one = group.decode(point)
        yield "off the curve", group.encode((x, y + one, one))
        yield "x is zero", bytes(half) + point[half:]
        yield "y is zero", point[:half] + bytes(half)
        yield "projective infinity (0, 1)", bytes(half) + group.encode_element(one)
        yield "x and y swapped", point[half:] + point[:half]
        # The group law does not use b, so this point passes a subgroup check unless the curve equation is checked too.
        yield "a point of an isomorphic curve", group.encode((x * 4, y * 8, one))
        if group.degree == 2:
            parts = [point[start : start + group.width] for start in range(0, group.size, group.width)]
            yield "real and imaginary parts swapped", parts[1] + parts[0] + parts[3] + parts[2]
        yield from self.outsiders[group]

    def damaged(self, case, data):
        """A valid input with wrong lengths, and random bytes of the right length."""
        yield case("empty input", b"")
        for length in sorted({1, 32, len(data) // 2, len(data) - 32, len(data) - 1} - {0}):
            yield case(f"truncated to {length} bytes", data[:length])
        for extra in (b"\0", b"\xff", bytes(32)):
            yield case(f"{len(extra)} surplus bytes", data + extra)
        yield case("a leading zero byte", b"\0" + data)
        yield case("only zeros", bytes(len(data)))
        yield case("one zero too few", bytes(len(data) - 1))
        for _ in range(self.rounds):
            yield case("random bytes", self.random.randbytes(len(data)))

    def additions(self, case, group):
        def addition(label, a, b):
            return case(label, group.encode(a) + group.encode(b))

        edges = self.carry_points(group)
        seeded = [group.random_point(self.random) for _ in range(8 * self.rounds)]
        for point in [group.infinity, group.generator, *self.sample(edges, 20), *seeded]:
            yield addition("P + P", point, point)
            yield addition("P - P", point, group.negate(point))
            yield addition("P + infinity", point, group.infinity)
            yield addition("infinity + P", group.infinity, point)
            yield addition("P + a seeded point", point, self.random.choice(seeded))
        for a, b in self.sample(list(itertools.product(edges, repeat=2)), 150):
            yield addition("coordinates that stress carries", a, b)
        # Multiplying x by a cube root of unity gives another point with the same y.
        roots = (pow(base, (group.modulus - 1) // 3, group.modulus) for base in itertools.count(2))
        x, y, z = seeded[0]
        yield addition("equal y, different x", seeded[0], (x * next(root for root in roots if root != 1), y, z))
        good = group.multiple(self.scalar(group))
        for label, bad in self.bad_points(group):
            for data in (bad + good, good + bad, bad + bad, bad + bytes(group.size)):
                yield case(label, data)
        yield from self.damaged(case, good + group.multiple(2))
        yield case("three points", 3 * good)

    def multiplications(self, case, group):
        point = group.multiple(self.scalar(group))
        carries = self.sample(carry_values(group.order, 4), 2)
        for scalar in boundary_scalars(group) + self.sample(split_scalars(group), 21 // group.degree**2) + carries:
            yield case("an edge scalar", point + word(scalar))
            yield case("infinity times an edge scalar", bytes(group.size) + word(scalar))
        for _ in range(2 * self.rounds):
            yield case("seeded", group.multiple(self.scalar(group)) + self.random.randbytes(32))
        # With a cofactor, these points are outside the subgroup.
        for edge in self.sample(self.carry_points(group), 20 if group.cofactor == 1 else 1):
            yield case("coordinates that stress carries", group.encode(edge) + self.random.randbytes(32))
        for label, bad in self.bad_points(group):
            for scalar in (0, 1, group.order):
                yield case(label, bad + word(scalar))
        yield from self.damaged(case, point + self.random.randbytes(32))

    def multi_scalar_multiplications(self, case, group):
        yield from self.multiplications(case, group)
        good = group.multiple(1) + word(3)
        for label, bad in self.bad_points(group):
            yield case(f"second term: {label}", good + bad + word(0))
        # With known discrete logarithms, the expected sum takes one multiplication however many terms it has.
        logarithm = self.scalar(group)
        point = group.multiply(group.generator, logarithm)
        points = {0: bytes(group.size)}
        for _ in range(40):
            points[logarithm], points[-logarithm] = group.encode(point), group.encode(group.negate(point))
            logarithm, point = 2 * logarithm + 1, group.add(group.add(point, point), group.generator)

        def total(label, terms):
            data = b"".join(points[logarithm] + word(scalar) for logarithm, scalar in terms)
            return Case(f"{len(terms)} terms, {label}", data, group.multiple(sum(a * b for a, b in terms)))

        logarithms, edges = list(points), boundary_scalars(group) + split_scalars(group)
        # Pippenger's algorithm replaces Straus's at 100 terms in G1 and at 50 in G2, and widens its window as terms are added.
        threshold = 100 // group.degree
        for count in [2, threshold - 1, threshold] + ([3, 7, 129, 300, 700, 1200] if self.is_long else []):
            chosen = self.random.choices(logarithms, k=count)
            seeded = [(logarithm, self.random.getrandbits(256)) for logarithm in chosen]
            yield total("seeded", seeded)
            if count == threshold - 1 and not self.is_long:
                continue
            yield total("edge scalars", [(logarithm, self.random.choice(edges)) for logarithm in chosen])
            yield total("all equal", [(logarithms[1], seeded[0][1])] * count)
            yield total("cancelling", [(sign * a, b) for a, b in seeded[: (count + 1) // 2] for sign in (1, -1)])
            yield total("zero scalars", [(logarithm, 0) for logarithm in chosen])

    def pairings(self, case, g1, g2):
        def product(label, *pairs):
            """By bilinearity, the product of all e(aG, bH) is one exactly if the sum of all ab is zero."""
            data = b"".join(g1.multiple(a) + g2.multiple(b) for a, b in pairs)
            return Case(label, data, word(sum(a * b for a, b in pairs) % g1.order == 0))

        def balanced(pairs, error=0):
            return [*pairs, (error - sum(a * b for a, b in pairs), 1)]

        def seeded(count):
            return [(self.scalar(g1), self.scalar(g1)) for _ in range(count)]

        for pair in itertools.product((0, 1, -1), repeat=2):
            yield product("a generator or infinity", pair)
        for count in [1, 3] * self.rounds + ([40] if self.is_long else []):
            pairs = seeded(count)
            for error in (0, 1):
                yield product(f"{count + 1} pairs", *balanced(pairs, error))
        [(a, b)] = seeded(1)
        yield product("swapped scalars", (a, b), (-b, a))
        yield product("a negated G2 point", (a, b), (a, -b))
        yield product("the same pair twice", (a, b), (a, b))
        for error in (0, 1):
            yield product("infinity between other pairs", (0, 2), (a, 2), (3, 0), (0, 0), (error - 2 * a, 1))
        # Each of these takes py_ecc more than half a second.
        for error in [0, 1] * 4 if self.is_long else [0]:
            yield case("py_ecc's pairing", product("", *balanced(seeded(1), error)).input)

        p, q = g1.multiple(a), g2.multiple(b)
        # Only where the cofactor is 1 are points with chosen coordinates in the subgroup.
        for edge in self.sample(self.carry_points(g1), 10) if g1.cofactor == 1 else []:
            for error in (0, 1):
                data = g1.encode(edge) + q + g1.encode(g1.multiply(edge, g1.order - b + error)) + g2.multiple(1)
                yield Case("coordinates that stress carries", data, word(error == 0))
        # A pair with infinity contributes nothing to the product, but its other point must still be validated.
        for label, bad in self.bad_points(g1):
            for data in (bad + q, bad + bytes(g2.size), p + q + bad + q):
                yield case(f"G1: {label}", data)
        for label, bad in self.bad_points(g2):
            for data in (p + bad, bytes(g1.size) + bad, p + q + p + bad, p + bad + g1.multiple(-a) + bad):
                yield case(f"G2: {label}", data)
        yield from self.damaged(case, p + q)

    def maps(self, case, group):
        def mapped(label, integers):
            return case(label, group.encode_element(group.element(integers)))

        # In Fp2, the sign of an element with a zero real part comes from the imaginary part.
        for value in (0, 1, group.modulus - 1):
            yield mapped("0, 1 or -1 as the last coefficient", [0] * (group.degree - 1) + [value])
        for integers in self.sample(self.carry_elements(group), 30 if group.degree == 1 else 3):
            yield mapped("a value that stresses carries", integers)
        for _ in range(2 * self.rounds):
            yield mapped("seeded", [self.random.randrange(group.modulus) for _ in range(group.degree)])
        if group.degree == 1:
            # RFC 9380, section 6.6.2: the denominator is zero where Z u^2 = -1, with Z = 11.
            root = int(group.square_root(group.element([-1]) / 11))
            for value in (root, -root):
                yield mapped("the exceptional case of SWU", [value])
            for value in ISOGENY_KERNEL:
                kernel = mapped("the kernel of the isogeny", [value])
                assert kernel.expected == bytes(group.size)
                yield kernel
        element = group.encode_element(group.generator[0])
        for label, data in [*self.non_canonical(group, element), *self.non_canonical(group, bytes(len(element)))]:
            yield case(label, data)
        yield from self.damaged(case, element)
