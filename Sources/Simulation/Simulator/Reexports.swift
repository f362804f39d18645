// A simulation is configured with regions, links and disk faults.
@_exported public import Links

@_exported public import struct Faults.DiskFaults
