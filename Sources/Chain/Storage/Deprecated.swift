// `KeyValueStore` and `MemoryStore` were in this module in earlier releases, so existing code may import only this one.
@_exported public import KeyValue

// So was `BlockID`.
@_exported public import struct Chain.BlockID
