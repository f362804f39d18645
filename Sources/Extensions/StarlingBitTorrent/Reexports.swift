@_exported public import Primitives
@_exported public import StarlingBencode
@_exported public import StarlingDHT
@_exported public import StarlingTorrent
