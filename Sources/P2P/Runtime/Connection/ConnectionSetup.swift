import Logging
import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Synchronization

/// The parameters of all connections of a node.
struct ConnectionSetup: Sendable {
    /// The kernel's `LocalHello.withheld`, for the connections' event loops.
    final class Withheld: Sendable {
        let capability: Mutex<CapabilityName?> = .init(nil)
    }

    let identity: PrivateKey
    let hello: LocalHello
    var limits = ConnectionLimits.standard
    let clock: NodeClock
    let bytes = ByteCounters()
    let withheld: Withheld = .init()
    let logger: Logger
    var faults: FaultBoard?
    var proxy: SOCKSProxy?
    /// The maximum size of one connection's events that its owner hasn't handled yet, in bytes. Together with
    /// `IngressLimits`, which bound the events in the connection itself, it limits the memory that a peer can use.
    var maxUnhandledBytes = 1 << 20

    /// Leaves a capability out of the Hello of new connections.
    func withhold(_ name: CapabilityName?) { withheld.capability.withLock { $0 = name } }

    /// - Parameter binding: `TransportStream.channelBinding`; nil for RLPx.
    func makeConnection(as role: ConnectionHandler.Role, boundTo binding: Hash32?, now: Instant) -> PeerConnection {
        let remoteKey: PublicKey? = if case .initiator(let key) = role { key } else { nil }
        let hello = hello.withholding(withheld.capability.withLock { $0 })
        if let binding {
            return PeerConnection(
                boundTo: binding, remoteKey: remoteKey, identity: identity, hello: hello, now: now, limits: limits)
        }
        guard let remoteKey else {
            return PeerConnection(recipient: identity, hello: hello, random: .system(), now: now, limits: limits)
        }
        return PeerConnection(
            initiatorTo: remoteKey, identity: identity, hello: hello, random: .system(), now: now, limits: limits)
    }
}
