"""Seeded and edge inputs for the KZG point evaluation precompile, and for the sidecars of blob transactions."""

import itertools

from py_ecc.bls.point_compression import compress_G1, decompress_G1

from curve_cases import carry_values
from curve_groups import BLS_G1, word
from kzg_reference import ELEMENTS_PER_BLOB, Sidecar, versioned_hash

ORDER, MODULUS = BLS_G1.order, BLS_G1.modulus
# The flag bits of a compressed point.
COMPRESSED, INFINITE, SIGN = 1 << 383, 1 << 382, 1 << 381
INFINITY = (COMPRESSED | INFINITE).to_bytes(48, "big")
# The damaged sidecars of the quick set, by the ends of their labels.
QUICK_DAMAGE = ("element 4095 changed", "element 0 plus the order", "plus a point of order 3")


def blob_of(values):
    """A blob that repeats these field elements."""
    return b"".join(map(word, itertools.islice(itertools.cycle(values), ELEMENTS_PER_BLOB)))


def shifted(encoded, offset):
    """A compressed point plus a py_ecc point."""
    return compress_G1(BLS_G1.add(decompress_G1(int.from_bytes(encoded, "big")), offset)).to_bytes(48, "big")


def replaced(items, index, item):
    return [*items[:index], item, *items[index + 1 :]]


def joined(sidecars):
    blobs, commitments, proofs = ([item for sidecar in sidecars for item in sidecar[field]] for field in (1, 2, 3))
    return Sidecar(sidecars[0].version, blobs, commitments, proofs)


def wrong_points(encoded):
    """Variants of a compressed point. A lax decoder would read most of them as the original."""
    number = int.from_bytes(encoded, "big")
    x = number % SIGN
    off_curve = next(other for other in itertools.count(x + 1) if not BLS_G1.lift([other]))
    variants = {
        "compression flag cleared": number ^ COMPRESSED,
        "infinity flag flipped": number ^ INFINITE,
        "sign flag flipped": number ^ SIGN,
        "lowest bit flipped": number ^ 1,
        "off the curve": COMPRESSED | off_curve,
        "only zeros": 0,
        "only ones": 2**384 - 1,
    }
    if x + MODULUS < SIGN:
        variants["x plus the modulus"] = number + MODULUS
    for label, variant in variants.items():
        yield label, variant.to_bytes(48, "big")
    yield "plus the generator", shifted(encoded, BLS_G1.generator)
    # The pairing ignores this component, so only the subgroup check can reject it.
    yield "plus a point of order 3", shifted(encoded, BLS_G1.lift([0]))


class KZGCases:
    def __init__(self, kzg, random, is_long):
        self.kzg, self.random, self.is_long = kzg, random, is_long
        # A constant polynomial has the proof infinity. This one's commitment leaves room to add the modulus to x.
        constant = next(value for value in itertools.count(1) if int.from_bytes(BLS_G1.multiple(value)[:64], "big") + MODULUS < SIGN)
        self.blobs = {
            "seeded": self.seeded_blob(),
            "zero": blob_of([0]),
            "constant": blob_of([constant]),
            "carry": blob_of(carry_values(ORDER, 4)),
        }
        if is_long:
            self.blobs["maximal"] = blob_of([ORDER - 1])
            self.blobs["sparse"] = blob_of([0] * (ELEMENTS_PER_BLOB - 1) + [1])
            self.blobs |= {f"seeded {index}": self.seeded_blob() for index in range(6)}

    def seeded_blob(self):
        return blob_of(self.random.randrange(ORDER) for _ in range(ELEMENTS_PER_BLOB))

    def point_evaluations(self):
        def case(label, z, y, commitment, proof):
            return self.kzg.point_evaluation.case(label, versioned_hash(commitment) + word(z) + word(y) + commitment + proof)

        # 1, -1 and this root of unity are in the blob's evaluation domain.
        edges = [0, 1, ORDER - 1, pow(7, (ORDER - 1) // ELEMENTS_PER_BLOB, ORDER)]
        for name, blob in self.blobs.items():
            commitment = self.kzg.commitment(blob)
            points = [self.random.randrange(ORDER)] + (edges if self.is_long or name == "seeded" else [])
            if self.is_long:
                points += self.random.sample(carry_values(ORDER, 4), 8)
            for z in points:
                proof, y = self.kzg.opening(blob, z)
                valid = case(f"{name} blob", z, y, commitment, proof)
                assert valid.expected
                yield valid
                for other in (1, ORDER):
                    yield case(f"{name} blob, z plus {other}", z + other, y, commitment, proof)
                    yield case(f"{name} blob, y plus {other}", z, y + other, commitment, proof)
                yield case(f"{name} blob, z all ones", 2**256 - 1, y, commitment, proof)
                yield case(f"{name} blob, commitment and proof swapped", z, y, proof, commitment)
                yield case(f"{name} blob, proof at infinity", z, y, commitment, INFINITY)
                if z != points[0] and not self.is_long:
                    continue
                for label, wrong in wrong_points(commitment):
                    yield case(f"{name} blob, commitment: {label}", z, y, wrong, proof)
                for label, wrong in wrong_points(proof):
                    yield case(f"{name} blob, proof: {label}", z, y, commitment, wrong)
            data = valid.input
            for label, damaged in {
                "hash version 0": b"\0" + data[1:],
                "hash version 2": b"\2" + data[1:],
                "wrong hash": data[:31] + bytes([data[31] ^ 1]) + data[32:],
                "truncated": data[:-1],
                "a surplus byte": data + b"\0",
                "empty input": b"",
            }.items():
                yield self.kzg.point_evaluation.case(f"{name} blob, {label}", damaged)

    def sidecars(self, version):
        """Labelled sidecars, valid and invalid. The quick set is small, because a debug build takes up to a second for each."""
        names = self.blobs if self.is_long else ["seeded", "zero", "carry"]
        valid = {name: self.kzg.sidecar(version, self.blobs[name]) for name in names}
        seeded, zero, carry = valid["seeded"], valid["zero"], valid["carry"]
        yield "seeded and carry blobs", joined([seeded, carry])
        yield "zero blob", zero
        # Errors that cancel out pass a batch check that gives two proofs the same weight.
        twice = joined([seeded, seeded])
        proofs = replaced(twice.proofs, 0, shifted(seeded.proofs[0], BLS_G1.generator))
        proofs[len(seeded.proofs)] = shifted(seeded.proofs[0], BLS_G1.negate(BLS_G1.generator))
        yield "two proofs whose errors cancel out", twice._replace(proofs=proofs)
        if not self.is_long:
            yield from (case for case in self.damaged(seeded) if case[0].endswith(QUICK_DAMAGE))
            return
        for name, sidecar in valid.items():
            yield f"{name} blob", sidecar
            for label, damaged in self.damaged(sidecar):
                yield f"{name} blob, {label}", damaged
        yield "six blobs with duplicates", joined([seeded, zero, carry, seeded, valid["constant"], carry])
        pair = joined([seeded, carry])
        yield "two blobs in the wrong order", pair._replace(blobs=pair.blobs[::-1])
        yield "two blobs with each other's proofs", pair._replace(proofs=carry.proofs + seeded.proofs)
        yield "two blobs, the last proof wrong", pair._replace(proofs=[*pair.proofs[:-1], INFINITY])

    def damaged(self, sidecar):
        [blob], [commitment] = sidecar.blobs, sidecar.commitments
        for index in (0, ELEMENTS_PER_BLOB - 1):
            start, end = 32 * index, 32 * index + 32
            value = int.from_bytes(blob[start:end], "big")
            for label, other in {"changed": (value + 1) % ORDER, "plus the order": value + ORDER}.items():
                yield f"element {index} {label}", sidecar._replace(blobs=[blob[:start] + word(other) + blob[end:]])
        for label, wrong in wrong_points(commitment):
            yield f"commitment: {label}", sidecar._replace(commitments=[wrong])
        index = self.random.randrange(len(sidecar.proofs))
        for label, wrong in wrong_points(sidecar.proofs[index]):
            yield f"proof {index}: {label}", sidecar._replace(proofs=replaced(sidecar.proofs, index, wrong))
        if sidecar.version == 1:
            yield "proofs in reverse order", sidecar._replace(proofs=sidecar.proofs[::-1])
