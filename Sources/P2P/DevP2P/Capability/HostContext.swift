public import StarlingKeyValue
package import StarlingPrimitives
public import StarlingSansIO

/// The node state that a host can access during one call, and the effects that the call produces.
public struct HostContext<Event: Sendable>: Sendable {
    /// The time of this call.
    public var now: Instant
    /// The offset from `now` to Unix time.
    public var wall: WallClock
    /// The node's random number generator.
    public var random: NodeRandom
    /// The number of bytes that may be relayed now within the node's upload limits.
    public var availableUploadBytes: Int
    /// The connections whose peers read more slowly than this node sends.
    @usableFromInline package var congested: Set<ConnectionID> = []
    /// The connections for which messages wait for the upload limits.
    @usableFromInline package var throttled: Set<ConnectionID> = []
    @usableFromInline var pacing: SendPacing? = nil
    @usableFromInline package var downlink: Downlink = .init()
    /// The nodes that refuse this one because another node with its ID is connected to them; nil if there are none.
    /// `lend` doesn't pass it on.
    package var witnesses: Set<NodeID>? = nil
    /// Whether an offence was reported, which saves a search of `effects` after each message.
    @usableFromInline var hasOffences: Bool = false
    /// The `received` calls for the same host that are queued behind the current one. The host may remove and handle
    /// some of them during the current call.
    @usableFromInline package var pendingMessages: PendingMessages = PendingMessages()
    /// The node's store, to be used in jobs.
    public let store: any KeyValueStore
    /// The effects, in order. A host appends to those that are there already.
    public var effects: [HostEffect<Event>] = []

    /// Creates a context with no effects. By default, upload is unlimited and the store is in memory.
    @inlinable
    public init(
        now: Instant, wall: WallClock = WallClock(), random: NodeRandom, availableUploadBytes: Int = .max,
        store: any KeyValueStore = MemoryStore()
    ) {
        self.now = now
        self.wall = wall
        self.random = random
        self.availableUploadBytes = availableUploadBytes
        self.store = store
    }

    /// Calls `body` with a context for another event type, which shares this context's time and random number
    /// generator.
    ///
    /// - Returns: the effects that `body` has produced.
    @inlinable
    public mutating func lend<Other>(_ body: (inout HostContext<Other>) -> Void) -> [HostEffect<Other>] {
        var context = HostContext<Other>(
            now: now, wall: wall, random: random, availableUploadBytes: availableUploadBytes, store: store)
        context.congested = congested
        context.throttled = throttled
        context.downlink = downlink
        context.pacing = pacing
        body(&context)
        pacing = context.pacing
        random = context.random
        if context.hasOffences { hasOffences = true }
        return context.effects
    }
}
