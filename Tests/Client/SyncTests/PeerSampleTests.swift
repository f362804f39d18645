import StarlingBlocks
import StarlingEthCrypto
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTrie
import Testing

@testable import StarlingDevP2P
@testable import StarlingSync

@Suite("A sample of a peer")
struct PeerSampleTests {
    /// A peer that has only the last 100 blocks of a chain as long as Sepolia's.
    private struct Server {
        static let head: UInt64 = 10_000_000

        let chain: ChainStore = .init(MemoryStore())
        let state: StateSource
        var status: EthStatus
        /// The step whose response has one wrong bit.
        var corrupted: SampleFinding.Step?
        var hasState: Bool = true

        init(_ version: EthVersion) throws {
            state = try StateSource(seed: 1, accounts: 1_500)
            var batch = WriteBatch()
            var parent = Hash32.zero
            for (offset, block) in TestChain(length: 100).blocks.dropFirst().enumerated() {
                let log = Log(address: Address(), topics: [], data: [UInt8(offset), 2])
                let receipts = block.body.transactions.map { _ in
                    Receipt(type: 0, status: .succeeded, cumulativeGasUsed: 21_000, logs: [log])
                }
                var header = block.header
                header.number = Self.head - 99 + UInt64(offset)
                header.parentHash = parent
                header.stateRoot = try #require(state.pivots.last).root
                header.receiptsRoot = OrderedTrie.root(of: receipts.map(\.consensusEncoding))
                let moved = Block(header: header, body: block.body)
                batch.put(block: moved, receipts: receipts, totalDifficulty: 1)
                batch.putCanonical(moved)
                parent = moved.hash
            }
            batch.putHead(parent)
            try chain.store.write(batch, durable: false)
            let genesis = TestChain.genesis.hash
            let forks = ForkSchedule(config: ChainConfig(chainID: 1), genesisHash: genesis, genesisTime: 0)
            status = EthStatus(
                version: version, networkID: 1, genesisHash: genesis, forkID: forks.forkID(number: 0, time: 0),
                range: BlockRange(earliest: Self.head - 99, latest: Self.head, latestHash: parent))
            if !version.hasBlockRange { status.head = .totalDifficulty(1, hash: parent) }
        }

        func sample() throws -> PeerSample {
            var sample = try PeerSample(
                genesis: TestChain.genesis.header, config: ChainConfig(chainID: 1), networkID: 1,
                unixTime: 2_000_000_000)
            let key = try PrivateKey([UInt8](repeating: 3, count: 32)).publicKey
            let peer = Peer(
                connection: ConnectionID(rawValue: 0), id: key.nodeID, publicKey: key, isInbound: false,
                clientID: "test",
                endpoint: try #require(Endpoint("127.0.0.1:30303")))
            let eth = try #require(EthVersion.allCases.firstIndex { $0.number == status.version })
            sample.opened(with: peer, shared: [eth, EthVersion.allCases.count])
            let first = OutboundMessage(.status(status), version: EthVersion.allCases[eth], capability: eth)
            var sent = sample.received(capability: eth, id: first.id, try Self.plain(first))
            while let request = sent.last {
                let response = try response(to: request)
                var payload = try Self.plain(response)
                if sample.pending == corrupted { payload[payload.count - 1] ^= 1 }
                sent = sample.received(capability: request.capability, id: response.id, payload)
            }
            #expect(sample.ending == .requested)
            return sample
        }

        private func response(to request: OutboundMessage) throws -> OutboundMessage {
            let payload = try Self.plain(request)[...]
            guard request.capability < EthVersion.allCases.count else {
                let message = try SnapMessage(id: request.id, payload: payload, version: 1)
                guard case .request(let id, let range) = message else { throw WireError.ruleBroken }
                let response = try StateServer(state.chain).response(
                    to: range, id: id, maxBytes: hasState ? 1 << 20 : 0)
                return OutboundMessage(response, version: 1, capability: request.capability)
            }
            let version = EthVersion.allCases[request.capability]
            let message = try EthMessage(id: request.id, payload: payload, version: version)
            let response = try #require(ChainServer(chain).answer(to: message, version: version))
            return OutboundMessage(response, version: version, capability: request.capability)
        }

        private static func plain(_ message: OutboundMessage) throws -> [UInt8] {
            try message.payload.withUnsafeBytes { try Snappy.decompress($0, limit: 1 << 20) }
        }
    }

    private func failures(_ server: Server) throws -> [String] {
        try server.sample().findings.filter { $0.outcome != .passed }.map { "\($0.step) \($0.outcome)" }
    }

    @Test(arguments: EthVersion.allCases) func passesWithoutOlderBlocks(version: EthVersion) throws {
        let sample = try Server(version).sample()
        #expect(sample.findings.map(\.step) == [.handshake, .forkId, .headers, .bodies, .receipts, .snap])
        #expect(sample.findings.allSatisfy { $0.outcome == .passed })
        #expect(sample.headers.count == 64)
        #expect(sample.pivot?.number == Server.head - 8)
    }

    @Test(arguments: [SampleFinding.Step.headers, .bodies, .receipts, .snap])
    func oneWrongBitFailsItsStep(step: SampleFinding.Step) throws {
        var server = try Server(.eth69)
        server.corrupted = step
        #expect(try failures(server) == ["\(step) invalid"])
    }

    @Test func namesWhatAPeerLacks() throws {
        var server = try Server(.eth69)
        server.hasState = false
        #expect(try failures(server) == ["snap absent"])
        server.status.head = .range(BlockRange(earliest: 0, latest: .max, latestHash: .emptyTrieRoot))
        #expect(try failures(server) == ["headers absent"])
    }

    @Test func comparesForkIDsAtTheCurrentTime() throws {
        var server = try Server(.eth69)
        server.status.forkID = ForkID(hash: server.status.forkID.hash, next: 2_000_000_001)
        #expect(try failures(server).isEmpty)
        server.status.forkID = ForkID(hash: server.status.forkID.hash, next: 1_999_999_999)
        #expect(try failures(server) == ["forkId wrongFork"])
        server.status.networkID = 2
        #expect(try failures(server) == ["forkId otherNetwork"])
    }
}
