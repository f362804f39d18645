public import DevP2P
public import KeyValue
// Earlier releases declared regions and links in this module, so their clients import only this one.
@_exported public import Links
public import NodeCore

@_exported public import struct Faults.DiskFaults

// Source compatibility with earlier releases.

/// The capabilities of a simulated node, as earlier releases registered them.
public struct SimulatedRegistrations {
    fileprivate var hosts: [any HostConfiguration] = []

    /// Adds a capability.
    public mutating func register(_ capability: some Capability) { hosts.append(CapabilityConfiguration(capability)) }
}

extension Simulation {
    /// Adds a node and starts it.
    @available(*, deprecated, message: "use add(_:hosts:), with a CapabilityConfiguration for each capability")
    @discardableResult
    public func add(
        _ configuration: NodeConfiguration, store: any KeyValueStore = MemoryStore(),
        register: (inout SimulatedRegistrations) -> Void = { _ in }
    ) throws(NodeError) -> SimulatedNode {
        var registrations = SimulatedRegistrations()
        register(&registrations)
        return try add(configuration, hosts: registrations.hosts, store: store)
    }
}

/// The former name of `AdversaryAction`.
@available(*, deprecated, renamed: "AdversaryAction")
public typealias Deed = AdversaryAction
