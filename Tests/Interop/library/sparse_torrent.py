"""Writes sparse files with the dimensions of Ethereum's pre-merge history torrent, for bittorrent.py."""

import hashlib
import random
from pathlib import Path

FILE_COUNT = 1897
FILE_BYTES = 458_000_000_000 // FILE_COUNT + 1
PIECE_BYTES = 64 << 20


def bencode(value: int | str | bytes | list | dict) -> bytes:
    if isinstance(value, int):
        return b"i%de" % value
    if isinstance(value, list):
        return b"l" + b"".join(map(bencode, value)) + b"e"
    if isinstance(value, dict):
        return b"d" + b"".join(bencode(key) + bencode(value[key]) for key in sorted(value)) + b"e"
    data = value.encode() if isinstance(value, str) else value
    return b"%d:%s" % (len(data), data)


def file_name(index: int) -> str:
    return f"mainnet-{index:05}.era1"


def create(directory: Path, filled: list[int]) -> dict:
    """Returns the info dictionary. The `filled` files and the adjoining megabytes are random, and the rest is zeros."""
    directory.mkdir(parents=True)
    dice, margin, total = random.Random(74), 1 << 20, FILE_COUNT * FILE_BYTES
    for index in range(FILE_COUNT):
        with open(directory / file_name(index), "wb") as file:
            file.truncate(FILE_BYTES)
            if index in filled:
                file.writelines(dice.randbytes(min(margin, FILE_BYTES - start)) for start in range(0, FILE_BYTES, margin))
            elif index - 1 in filled or index + 1 in filled:
                file.seek(0 if index - 1 in filled else FILE_BYTES - margin)
                file.write(dice.randbytes(margin))

    def piece_hash(start: int) -> bytes:
        digest, end = hashlib.sha1(), min(total, start + PIECE_BYTES)
        while start < end:
            with open(directory / file_name(start // FILE_BYTES), "rb") as file:
                file.seek(start % FILE_BYTES)
                data = file.read(end - start)
            digest.update(data)
            start += len(data)
        return digest.digest()

    def is_zero(start: int) -> bool:
        has_data = any(index * FILE_BYTES - margin - PIECE_BYTES < start < (index + 1) * FILE_BYTES + margin for index in filled)
        return start + PIECE_BYTES <= total and not has_data

    zero_hash = hashlib.sha1(bytes(PIECE_BYTES)).digest()
    return {
        "name": directory.name,
        "files": [{"length": FILE_BYTES, "path": [file_name(index)]} for index in range(FILE_COUNT)],
        "piece length": PIECE_BYTES,
        "pieces": b"".join(zero_hash if is_zero(start) else piece_hash(start) for start in range(0, total, PIECE_BYTES)),
    }
