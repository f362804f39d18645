@_exported public import Links
@_exported public import Simulator
@_exported public import StarlingLab
@_exported public import StarlingP2P
@_exported public import Trials

@_exported public import struct Faults.DiskFaults
