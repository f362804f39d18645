import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage
import StarlingVirtualNetwork

/// Four QBFT validators (nodes 0 to 3) behind connected sentries. Each node has one link of 10 Mbit/s, and blocks hold 4 MB.
struct SentryNetwork {
    let simulation: Simulation
    private let chainID: UInt64

    init() throws {
        let links = LinkModel(
            minimumDelay: .milliseconds(10), maximumDelay: .milliseconds(40), bytesPerSecond: 1_250_000)
        simulation = Simulation(seed: 1, crypto: .plain, links: links)
        let keys = (0..<8).map(DevAccounts.signerKey)
        let contacts = keys.enumerated().map {
            NodeContact(
                publicKey: $1.publicKey, ip: .v4(0x2000_0001 + UInt32($0) << 16), udpPort: 30303, tcpPort: 30303)
        }
        let validators = keys.prefix(4).map(\.publicKey.address).sorted()
        var genesis = Genesis.devnet(signers: validators, period: 2, timestamp: simulation.now.unixSeconds)
        QBFT.configure(&genesis, producers: validators, period: 2)
        genesis.gasLimit = 65_000_000
        chainID = genesis.config.chainID
        for (index, key) in keys.enumerated() {
            guard let consensus = QBFT(genesis: genesis, key: index < 4 ? key : nil) else { continue }
            var configuration = ChainNodeConfiguration(
                key: key, clientID: "starling/simulated", genesis: genesis, networkID: chainID, consensus: consensus,
                executor: TransferExecutor(), advertisedIP: contacts[index].ip, udpPort: 30303, tcpPort: 30303)
            configuration.node.discoveryEnabled = false
            if index < 4 {
                configuration.node.hide(behind: [.contact(contacts[index + 4])])
            } else {
                configuration.node.staticPeers = contacts[4..<index].map { .contact($0) }
                configuration.node.privatePeers = [keys[index % 4].publicKey]
            }
            try simulation.add(configuration)
        }
        _ = simulation.run(
            until: { $0.nodes.prefix(4).allSatisfy { $0.core.status.peerCount == 1 } }, limit: .seconds(60))
        simulation.run(for: .seconds(6))
    }

    /// Returns transactions with incompressible call data, from eight accounts.
    func backlog(count: Int, bytes: Int = 100_000) -> [Transaction] {
        var random = NodeRandom(seed: 1)
        let noise = random.bytes(bytes + (1 << 17))
        let keys = (0..<8).map(DevAccounts.key)
        return (0..<count).map { index in
            let start = index * bytes % (1 << 17)
            return DynamicFeeTransaction(
                chainID: chainID, nonce: UInt64(index / 8), maxPriorityFeePerGas: 1_000_000_000,
                maxFeePerGas: 100_000_000_000, gasLimit: 21_000 + 16 * UInt64(bytes), to: Address(), value: .zero,
                data: Array(noise[start..<start + bytes])
            ).signed(by: keys[index % 8])
        }
    }

    func submit(_ transactions: [Transaction], at nodes: some Sequence<Int>) {
        for node in nodes {
            for transaction in transactions {
                let submission = Submission(PooledTransaction(transaction), Submission.Receiver { _ in })
                simulation.handle(.chain(.submit(submission)), at: simulation.nodes[node])
            }
        }
    }

    /// Runs until node 4 has imported so many transactions, and returns its new blocks.
    func mine(_ count: Int, seconds: Int) throws -> [Block] {
        let store = ChainStore(simulation.nodes[4].store)
        let first = simulation.nodes[4].chain.status.head.number + 1
        var blocks: [Block] = []
        for _ in 0..<seconds where blocks.reduce(0, { $0 + $1.transactions.count }) < count {
            simulation.run(for: .seconds(1))
            while let hash = try store.canonicalHash(first + UInt64(blocks.count)), let block = try store.block(hash) {
                blocks.append(block)
            }
        }
        return blocks
    }
}
