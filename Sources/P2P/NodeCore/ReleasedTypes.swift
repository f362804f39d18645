public import DevP2P
package import Reach
import StarlingAdmission
import Topics

// The adapter between the kernel's enums and the released ones. Programs switch exhaustively over `NodeInput`, `NodeEffect`,
// `NodeEvent`, `HostCall` and `HostEffect`, so those can't gain cases: newer values cross them as `any Sendable` payloads.

/// Access to the untyped payloads of the released enums.
package enum Payload {
    /// Returns the payload if it has exactly this type. Call it once where a payload reaches its owner, and then switch exhaustively.
    package static func open<Value: Sendable>(_ payload: any Sendable, as _: Value.Type = Value.self) -> Value? {
        // Comparing types is much cheaper than a failing cast.
        type(of: payload) == Value.self ? payload as? Value : nil
    }
}

// MARK: Inputs

extension NodeInput {
    package static func kernel(_ command: KernelCommand) -> NodeInput {
        switch command {
        case .reach: .command(ReachCapability.name, command)
        case .expect: .command(CapabilityName("trusted", version: 0), command)
        case .seedDiscovery, .findNode: .command(CapabilityName("seed", version: 0), command)
        case .transferProgressed, .changeBans: .command(CapabilityName("peers", version: 0), command)
        case .setRecordEntry: .command(CapabilityName("record", version: 0), command)
        case .admission: .command(AdmissionGate.name, command)
        case .socket: .command(.sockets, command)
        case .host(let name, let payload): .command(name, payload)
        }
    }
}

extension KernelCommand {
    package init(_ payload: any Sendable, to name: CapabilityName) {
        self = Payload.open(payload) ?? .host(name, payload)
    }
}

extension HostCall {
    package static func command(_ command: HostCommand) -> HostCall {
        switch command {
        case .pieces, .socket, .topic: .commandReceived(command)
        case .application(let payload): .commandReceived(payload)
        }
    }
}

extension HostCommand {
    package init(_ payload: any Sendable) { self = Payload.open(payload) ?? .application(payload) }
}

// MARK: Outputs

extension HostEffect<any Sendable> {
    package static func kernel(_ event: HostEvent) -> Self { .event(event) }
}

extension HostEvent {
    init(_ payload: any Sendable) { self = Payload.open(payload) ?? .application(payload) }
}

extension NodeEffect {
    package init(_ effect: KernelEffect) {
        switch effect {
        case .sendDatagram(let bytes, let endpoint): self = .sendDatagram(bytes, to: endpoint)
        case .dial(let id, let endpoint, let key): self = .dial(id, to: endpoint, key)
        case .send(let id, let messages): self = .send(id, messages)
        case .disconnect(let id, let reason): self = .disconnect(id, reason)
        case .demandAnswer(let id): self = .demandAnswer(id)
        case .pause(let id): self = .pause(id)
        case .resume(let id): self = .resume(id)
        case .resolve(let lookup): self = .resolve(lookup)
        case .resolveTexts(let lookup): self = .resolveTexts(lookup)
        case .sendMulticast(let bytes): self = .sendMulticast(bytes)
        case .run(let id, let job): self = .run(id, job)
        case .reply(let reply): self = .reply(reply)
        case .event(let event): self = .event(event)
        case .notice(let notice): self = .event(NodeEvent(notice))
        case .reach(let order): self = .event(.capability(ReachCapability.name, order))
        case .socket(let effect): self = .event(.capability(.sockets, effect))
        }
    }
}

extension NodeEvent {
    package init(_ notice: KernelNotice) {
        switch notice {
        case .reach(let event): self = .capability(ReachCapability.name, event)
        case .admission(let text): self = .capability(AdmissionGate.name, text)
        case .topic(let event, _): self = .capability(Topics2Capability.name, event)
        case .storageFailed(let text): self = .peersForgotten(text)
        }
    }

    /// The `lagged` or `refused` event of any capability's topic; nil for other events.
    public var topicEvent: TopicEvent? {
        if case .capability(_, let payload) = self { Payload.open(payload) } else { nil }
    }

    package var ofReach: ReachEvent? {
        if case .capability(_, let payload) = self { Payload.open(payload) } else { nil }
    }

    /// Returns the typed event if `source` emitted it, and nil otherwise.
    ///
    ///     if let decision = event.event(of: RoundRobin.self) { … }
    public func event<Source: EventSource>(of source: Source.Type) -> Source.Event? {
        if case .capability(Source.eventName, let payload) = self { payload as? Source.Event } else { nil }
    }
}
