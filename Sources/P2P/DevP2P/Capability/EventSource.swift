/// A capability, or a host of several, that emits events of its own type.
///
/// Applications select the events by this type: `for await event in service.events(of: RoundRobin.self)`.
public protocol EventSource: Sendable {
    /// The type of the events that it emits to the application.
    associatedtype Event: Sendable = Never

    /// The name under which the node publishes the events: the name of the first descriptor.
    static var eventName: CapabilityName { get }
}

extension Capability {
    public static var eventName: CapabilityName {
        CapabilityName(name.name, version: versions.first ?? name.version)
    }
}
