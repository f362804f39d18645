public import KeyValue
public import NodeRecord
public import Primitives
public import SansIO

// Names of earlier releases, for programs that were written with them.

extension Capability {
    /// What connections negotiate for the newest version.
    @available(*, deprecated, message: "use descriptors, which has one for each version")
    public static var descriptor: CapabilityDescriptor {
        CapabilityDescriptor(
            name: name, messageCount: Message.messageCount(version: name.version), limits: limits)
    }
}

extension CapabilityContext {
    /// The former name of `availableUploadBytes`.
    @available(*, deprecated, renamed: "availableUploadBytes")
    public var uploadRoom: Int { availableUploadBytes }

    /// The former name of `addStaticPeer(_:)`.
    @available(*, deprecated, renamed: "addStaticPeer(_:)")
    public mutating func keep(_ contact: NodeContact) { addStaticPeer(contact) }

    /// The former name of `removeStaticPeer(_:)`.
    @available(*, deprecated, renamed: "removeStaticPeer(_:)")
    public mutating func drop(_ id: NodeID) { removeStaticPeer(id) }

    /// The former name of `addCandidates(_:from:)`.
    @available(*, deprecated, renamed: "addCandidates(_:from:)")
    public mutating func hear(of contacts: [NodeContact], from peer: Peer) { addCandidates(contacts, from: peer) }
}

extension HostContext {
    /// The former name of `availableUploadBytes`.
    @available(*, deprecated, renamed: "availableUploadBytes")
    public var uploadRoom: Int {
        get { availableUploadBytes }
        set { availableUploadBytes = newValue }
    }

    /// The former name of `init(now:wall:random:availableUploadBytes:store:)`.
    @available(*, deprecated, renamed: "init(now:wall:random:availableUploadBytes:store:)")
    @_disfavoredOverload
    public init(
        now: Instant, wall: WallClock = WallClock(), random: NodeRandom, uploadRoom: Int = .max,
        store: any KeyValueStore = MemoryStore()
    ) {
        self.init(now: now, wall: wall, random: random, availableUploadBytes: uploadRoom, store: store)
    }
}

extension CapabilityHost {
    /// The descriptor of the newest version.
    @available(*, deprecated, message: "use descriptors, which has one for each version")
    public var descriptor: CapabilityDescriptor { descriptors.last ?? C.descriptor }
}
