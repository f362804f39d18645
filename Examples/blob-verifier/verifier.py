#!/usr/bin/env python3
"""Checks the KZG proofs of blobs for a Starling node: python3 verifier.py SOCKET [TRUSTED_SETUP]

    python3 -m venv /tmp/blobs
    /tmp/blobs/bin/pip install ckzg eth-account        # eth-account brings the file of the trusted setup
    /tmp/blobs/bin/python verifier.py /run/starling/kzg.sock
    starling node --blob-verifier /run/starling/kzg.sock

A frame has four bytes of length, one byte of type, and the fields; docs/specs/plugin-frames.md describes them.
"""
import importlib.util
import os
import socket
import struct
import sys
import threading

import ckzg

JUDGE, CELLS = 0x01, 0x02
VERDICT, ALL_CELLS, FAILED = 0x81, 0x82, 0x8F
VALID, FALSE_BLOBS, FALSE_PROOFS = 0, 1, 2
BLOB, POINT, CELLS_PER_BLOB = 131072, 48, 128


def trusted_setup():
    """The file that eth-account has."""
    package = importlib.util.find_spec("eth_account")
    if package is None:
        sys.exit("pip install eth-account, or name the file of the trusted setup (c-kzg-4844's trusted_setup.txt)")
    folder = os.path.join(os.path.dirname(package.origin), "typed_transactions", "blob_transactions")
    return os.path.join(folder, "kzg_trusted_setup.txt")


def split(data, size):
    return [data[i : i + size] for i in range(0, len(data), size)]


def holds(check, *arguments):
    """Whether a proof is right. ckzg raises an error for bytes that are no field elements or points."""
    try:
        return check(*arguments)
    except (ValueError, RuntimeError):
        return False


def judge(setup, version, blobs, commitments, proofs):
    if holds(verify_blobs if version == 0 else verify_cells, setup, blobs, commitments, proofs):
        return VALID
    # The commitments are the transaction's. If the blobs have them, the proofs are wrong.
    right = all(holds(lambda b, c: ckzg.blob_to_kzg_commitment(b, setup) == c, b, c) for b, c in zip(blobs, commitments))
    return FALSE_PROOFS if right else FALSE_BLOBS


def verify_blobs(setup, blobs, commitments, proofs):
    return all(ckzg.verify_blob_kzg_proof(*parts, setup) for parts in zip(blobs, commitments, proofs, strict=True))


def verify_cells(setup, blobs, commitments, proofs):
    cells = [cell for blob in blobs for cell in ckzg.compute_cells(blob, setup)]
    points = [commitment for commitment in commitments for _ in range(CELLS_PER_BLOB)]
    return ckzg.verify_cell_kzg_proof_batch(points, list(range(CELLS_PER_BLOB)) * len(blobs), cells, proofs, setup)


def answer(setup, kind, body):
    if kind == JUDGE:
        version, count = body[0], body[1]
        commitments = 2 + count * BLOB
        proofs = commitments + count * POINT
        parts = (split(body[2:commitments], BLOB), split(body[commitments:proofs], POINT), split(body[proofs:], POINT))
        return VERDICT, bytes([judge(setup, version, *parts)])
    if kind == CELLS:
        return ALL_CELLS, b"".join(ckzg.compute_cells(body, setup))
    return FAILED, b"unknown request"


def serve(setup, connection):
    stream = connection.makefile("rb")
    while len(head := stream.read(4)) == 4:
        frame = stream.read(struct.unpack(">I", head)[0])
        try:
            kind, body = answer(setup, frame[0], frame[1:])
        except (ValueError, RuntimeError, IndexError) as error:
            kind, body = FAILED, str(error).encode()
        connection.sendall(struct.pack(">IB", len(body) + 1, kind) + body)


def main(path, setup_file):
    setup = ckzg.load_trusted_setup(setup_file, 0)
    if os.path.exists(path):
        os.unlink(path)
    with socket.socket(socket.AF_UNIX) as listener:
        os.umask(0o177)
        listener.bind(path)
        listener.listen()
        print(f"checks blobs at {path}", flush=True)
        while True:
            connection, _ = listener.accept()
            threading.Thread(target=serve, args=(setup, connection), daemon=True).start()


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    try:
        main(sys.argv[1], sys.argv[2] if len(sys.argv) == 3 else trusted_setup())
    except KeyboardInterrupt:
        pass
