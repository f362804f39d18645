import DevP2P
import EthCrypto
import Logging
import Primitives
import SansIO

/// The parameters of all connections of a node.
struct ConnectionSetup: Sendable {
    let identity: PrivateKey
    let hello: LocalHello
    var limits = ConnectionLimits.standard
    let clock: NodeClock
    let bytes = ByteCounters()
    let logger: Logger
    var faults: FaultBoard?
    var proxy: SOCKSProxy?
    /// The maximum size of one connection's events that its owner hasn't handled yet, in bytes. Together with
    /// `IngressLimits`, which bound the events in the connection itself, it limits the memory that a peer can use.
    var maxUnhandledBytes = 1 << 20

    /// - Parameter binding: `TransportStream.channelBinding`; nil for RLPx.
    func makeConnection(as role: ConnectionHandler.Role, boundTo binding: Hash32?, now: Instant) -> PeerConnection {
        let remoteKey: PublicKey? = if case .initiator(let key) = role { key } else { nil }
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
