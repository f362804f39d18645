import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

/// Whether larger networks, more seeds and longer runs are wanted (`./Tools/test --long`).
let isLongRun = ProcessInfo.processInfo.environment["TEST_STARLING_LONG"] != nil

/// A Clique network of simulated nodes, all of which know the first one only.
struct Network {
    let genesis: Genesis
    let keys: [PrivateKey]
    let accounts: [PrivateKey]
    let signers: Int
    private let isPublic: Bool

    init(nodes: Int, signers: Int, period: UInt64 = 2, start: UInt64 = 1_760_000_000, isPublic: Bool = false) {
        self.isPublic = isPublic
        keys = (0..<nodes).map { Self.key("node", $0) }
        accounts = (0..<4).map { Self.key("account", $0) }
        self.signers = signers
        var genesis = Genesis.devnet(
            signers: keys.prefix(signers).map(\.publicKey.address), period: period, chainID: 4242)
        let million = UInt256(1_000_000_000_000_000_000) &* 1_000_000
        genesis.setAlloc(
            accounts.map {
                GenesisAllocation(address: $0.publicKey.address, account: GenesisAccount(balance: million))
            })
        genesis.timestamp = start - 10
        self.genesis = genesis
    }

    static func key(_ kind: String, _ index: Int) -> PrivateKey {
        var random = NodeRandom(seed: UInt64(index), stream: kind == "node" ? 1 : 2)
        return PrivateKey.generate(using: &random)
    }

    func contact(_ index: Int) -> NodeContact {
        NodeContact(publicKey: keys[index].publicKey, ip: ip(index), udpPort: 30303, tcpPort: 30303)
    }

    /// 10.x.y.z: a local network, as in a data centre. On the internet each node has a /16 of its own.
    private func ip(_ index: Int) -> IPAddress {
        .v4(isPublic ? 0x2000_0001 + UInt32(index) << 16 : 0x0a00_0001 + UInt32(index))
    }

    func configuration(_ index: Int, maxPeers: Int = 25) throws -> ChainNodeConfiguration {
        var configuration = ChainNodeConfiguration(
            key: keys[index], clientID: "starling/simulated-\(index)", genesis: genesis, networkID: 4242,
            consensus: try #require(Clique(genesis.config, key: index < signers ? keys[index] : nil)),
            executor: TransferExecutor(), advertisedIP: ip(index), udpPort: 30303, tcpPort: 30303)
        configuration.node.maxPeers = maxPeers
        configuration.node.bootnodes = index == 0 ? [] : [.contact(contact(0))]
        return configuration
    }

    /// A node that executes nothing, on a chain of its own.
    func follower(_ index: Int, of genesis: Genesis, trust: TrustSource) throws -> ChainNodeConfiguration {
        var configuration = try configuration(index)
        configuration.chain = EthConfiguration(
            genesis: genesis, networkID: 4242, consensus: try #require(Follow(genesis: genesis, key: nil)),
            executor: nil)
        configuration.chain.trust = trust
        return configuration
    }
}
