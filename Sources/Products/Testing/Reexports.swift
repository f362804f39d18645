@_exported public import StarlingFuzzer
@_exported public import StarlingLab
@_exported public import StarlingP2P
@_exported public import StarlingSimulator
@_exported public import StarlingVirtualNetwork

@_exported public import struct StarlingFaults.DiskFaults
