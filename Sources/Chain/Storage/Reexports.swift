// The signatures of this module use the store interface and `BlockID`.
@_exported public import KeyValue

@_exported public import struct Chain.BlockID
