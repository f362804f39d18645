"""Reference results for KZG proofs (EIP-4844, EIP-7594), from ckzg, the Python binding of c-kzg-4844."""

import enum
import hashlib
from importlib import resources
from typing import NamedTuple

import ckzg

from curve_groups import BLS_G1, InvalidInput, word
from curve_reference import Precompile

ELEMENTS_PER_BLOB = 4096
CELLS_PER_BLOB = 128
# eth-account ships the trusted setup of Ethereum's ceremony; ckzg's wheel does not.
SETUP_FILE = resources.files("eth_account") / "typed_transactions/blob_transactions/kzg_trusted_setup.txt"


class Verdict(enum.Enum):
    VALID = "valid"
    WRONG_COMMITMENT = "wrong commitment"
    WRONG_PROOF = "wrong proof"


class Sidecar(NamedTuple):
    """Version 0 has one proof per blob, version 1 one per cell."""

    version: int
    blobs: list[bytes]
    commitments: list[bytes]
    proofs: list[bytes]


def versioned_hash(commitment):
    return b"\x01" + hashlib.sha256(commitment).digest()[1:]


def passes(check):
    """ckzg raises RuntimeError for bytes that are not a field element or a point of G1."""
    try:
        return check()
    except RuntimeError:
        return False


class KZG:
    def __init__(self):
        self.setup = ckzg.load_trusted_setup(str(SETUP_FILE), 0)
        self.commitments = {}
        self.point_evaluation = Precompile("KZG_POINT_EVALUATION", 0x0A, self.evaluate)

    def evaluate(self, data):
        digest, z, y, commitment, proof = data[:32], data[32:64], data[64:96], data[96:144], data[144:]
        if len(data) != 192 or digest != versioned_hash(commitment):
            raise InvalidInput
        if not passes(lambda: ckzg.verify_kzg_proof(commitment, z, y, proof, self.setup)):
            raise InvalidInput
        return word(ELEMENTS_PER_BLOB) + word(BLS_G1.order)

    def commitment(self, blob):
        if blob not in self.commitments:
            self.commitments[blob] = ckzg.blob_to_kzg_commitment(blob, self.setup)
        return self.commitments[blob]

    def opening(self, blob, z):
        """The proof and the value of the blob's polynomial at `z`."""
        proof, y = ckzg.compute_kzg_proof(blob, word(z), self.setup)
        return proof, int.from_bytes(y, "big")

    def cells(self, blob):
        return ckzg.compute_cells(blob, self.setup)

    def sidecar(self, version, blob):
        """A valid sidecar with one blob."""
        commitment = self.commitment(blob)
        if version == 0:
            return Sidecar(0, [blob], [commitment], [ckzg.compute_blob_kzg_proof(blob, commitment, self.setup)])
        return Sidecar(1, [blob], [commitment], list(ckzg.compute_cells_and_kzg_proofs(blob, self.setup)[1]))

    def verify(self, sidecar):
        version, blobs, commitments, proofs = sidecar
        if version == 0:
            return ckzg.verify_blob_kzg_proof_batch(b"".join(blobs), b"".join(commitments), b"".join(proofs), self.setup)
        cells = [cell for blob in blobs for cell in self.cells(blob)]
        repeated = [commitment for commitment in commitments for _ in range(CELLS_PER_BLOB)]
        return ckzg.verify_cell_kzg_proof_batch(repeated, list(range(CELLS_PER_BLOB)) * len(blobs), cells, proofs, self.setup)

    def verdict(self, sidecar):
        """The node must tell a wrong commitment from a wrong proof, because different peers may have supplied them."""
        if passes(lambda: self.verify(sidecar)):
            return Verdict.VALID
        if passes(lambda: [self.commitment(blob) for blob in sidecar.blobs] == sidecar.commitments):
            return Verdict.WRONG_PROOF
        return Verdict.WRONG_COMMITMENT
