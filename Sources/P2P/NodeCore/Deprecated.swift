public import EthCrypto
public import PeerBook
public import Primitives

// Names of earlier releases, for programs that were written with them.

extension NodeConfiguration {
    /// A node without a chain, for programs that only want peers and a capability of their own.
    @available(*, deprecated, message: "use init(key:clientID:advertisedIP:udpPort:tcpPort:)")
    public static func bare(
        key: PrivateKey, clientID: String, advertisedIP: IPAddress = .loopback, port: UInt16
    ) -> NodeConfiguration {
        NodeConfiguration(key: key, clientID: clientID, advertisedIP: advertisedIP, udpPort: port, tcpPort: port)
    }
}

extension NodeCore {
    /// The banned nodes and addresses, by the end of the ban.
    @available(*, deprecated, message: "use snapshot(now:).bans")
    public var bans: [PeerBan] { peers.bans(now: now) }
}

/// The former name of `PeerSourceOptions`.
@available(*, deprecated, renamed: "PeerSourceOptions")
public typealias HearsayOptions = PeerSourceOptions

extension NodeConfiguration {
    /// The former name of `peerSources`.
    @available(*, deprecated, renamed: "peerSources")
    public var hearsay: PeerSourceOptions {
        get { peerSources }
        set { peerSources = newValue }
    }
}
