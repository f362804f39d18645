public import EthCrypto
public import NodeRecord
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

/// Gives `NodeConfiguration` its properties with their former types. A type can't overload its own properties, but a protocol can.
public protocol FormerNodeConfiguration {
    /// As `NodeConfiguration.bootnodes`.
    var bootnodes: [NodeReference] { get set }
    /// As `NodeConfiguration.staticPeers`.
    var staticPeers: [NodeReference] { get set }
}

extension NodeConfiguration: FormerNodeConfiguration {}

extension FormerNodeConfiguration {
    /// The bootnodes that have an IP address.
    @_disfavoredOverload public var bootnodes: [NodeContact] {
        get { (bootnodes as [NodeReference]).compactMap(\.contact) }
        set { bootnodes = newValue.map(NodeReference.contact) }
    }

    /// The static peers that have an IP address.
    @_disfavoredOverload public var staticPeers: [NodeContact] {
        get { (staticPeers as [NodeReference]).compactMap(\.contact) }
        set { staticPeers = newValue.map(NodeReference.contact) }
    }
}
