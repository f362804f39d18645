@_exported public import StarlingBencode
@_exported public import StarlingDHT
@_exported public import StarlingPrimitives
@_exported public import StarlingTorrent
