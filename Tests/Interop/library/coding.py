"""RLP and Keccak-256, quick enough to write a million blocks."""

import sha3

Item = bytes | int | list["Item"]


def keccak(data: bytes) -> bytes:
    return sha3.keccak_256(data).digest()


def prefix(size: int, base: int) -> bytes:
    if size < 56:
        return bytes([base + size])
    digits = (size.bit_length() + 7) // 8
    return bytes([base + 55 + digits]) + size.to_bytes(digits, "big")


def joined(encoded: list[bytes]) -> bytes:
    """The list of items that are encoded already."""
    content = b"".join(encoded)
    return prefix(len(content), 0xC0) + content


def encode(item: Item) -> bytes:
    if isinstance(item, list):
        return joined([encode(part) for part in item])
    if isinstance(item, int):
        item = item.to_bytes((item.bit_length() + 7) // 8, "big")
    return item if len(item) == 1 and item[0] < 0x80 else prefix(len(item), 0x80) + item


def bounds(data: bytes, at: int = 0) -> tuple[int, int]:
    """Where the content of the item at `at` begins and ends."""
    if data[at] < 0x80:
        return at, at + 1
    size = data[at] & 0x3F
    if size < 56:
        return at + 1, at + 1 + size
    start = at + size - 54
    return start, start + int.from_bytes(data[at + 1 : start], "big")


def content(item: bytes) -> bytes:
    return item[slice(*bounds(item))]


def decode(item: bytes) -> Item:
    return [decode(part) for part in split(item)] if item[0] >= 0xC0 else content(item)


def split(data: bytes) -> list[bytes]:
    """The items of a list, still encoded."""
    items = []
    at, end = bounds(data)
    while at < end:
        after = bounds(data, at)[1]
        items.append(data[at:after])
        at = after
    return items
