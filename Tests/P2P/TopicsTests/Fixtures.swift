import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO

extension Instant {
    static let start = Instant(unixSeconds: 1_700_000_000)
}

/// Peer number `n`, which this node has dialed.
func makePeer(_ number: UInt64, ip: IPAddress = .loopback) -> Peer {
    var random = NodeRandom(seed: number, stream: 55)
    let key = PrivateKey.generate(using: &random).publicKey
    return Peer(
        connection: ConnectionID(rawValue: number), id: key.nodeID, publicKey: key, isInbound: false,
        clientID: "test", endpoint: Endpoint(ip: ip, port: UInt16(truncatingIfNeeded: number)))
}
