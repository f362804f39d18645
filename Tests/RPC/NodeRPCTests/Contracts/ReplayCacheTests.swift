import StarlingBlocks
import StarlingExecution
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestVectors
import Testing

@Suite("Traces that start from cached transactions", .timeLimit(.minutes(3)))
struct ReplayCacheTests {
    private typealias Dev = DevelopmentFixture

    private static let tracers = """
        {'tracer':'muxTracer','tracerConfig':{'callTracer':{'withLog':true},'prestateTracer':{}}}
        """
    /// With input it destroys itself. Without, it increments slot 0 and writes a log.
    private static let counter = "3660135760005460010160005560006000a0005b33ff"

    @Test(arguments: [Fork.shanghai, .amsterdam])
    func equalTheTracesOfTheBlock(_ fork: Fork) async throws {
        try await Dev.run(fork: fork) { dev in
            try await dev.install(Self.counter)
            try await dev.send()
            try await dev.call("evm_setAutomine", "false")
            var hashes: [String] = []
            for index in 0..<12 {
                hashes.append(
                    try await dev.send(",'gas':'0x80000','value':'0x1','data':'\(index == 8 ? "0x01" : "0x")'"))
            }
            try await dev.call("evm_mine")
            let block = try #require(try await dev.call("debug_traceBlockByNumber", "'latest',\(Self.tracers)").array)
            try #require(block.map { $0["txHash"]?.string } == hashes)
            var random = NodeRandom(seed: 1)
            for index in [3, 7] + hashes.indices.shuffled(using: &random) + hashes.indices {
                let trace = try await dev.call("debug_traceTransaction", "'\(hashes[index])',\(Self.tracers)")
                #expect(trace == block[index]["result"], "transaction \(index)")
            }
        }
    }

    /// The block's last transaction overwrites the amended slot, so both blocks have the same hash, unless they have an access list.
    @Test func followTheAmendedStateOfADevelopmentChain() async throws {
        try await Dev.run(fork: .osaka) { dev in
            // With input it sets slot 0 to 1. Without, it increments it.
            try await dev.install("36600c575f546001015f55005b60015f55")
            try await dev.call("evm_setAutomine", "false")
            var blocks: Set<String?> = []
            for start in [10, 20] as [UInt64] {
                let snapshot = try await dev.text("evm_snapshot")
                try await dev.call("anvil_setStorageAt", "'\(Dev.contract)','0x0','\(Dev.word(start))'")
                try await dev.call("hardhat_setPrevRandao", "'\(Dev.word(1))'")
                try await dev.send(",'gas':'0x80000'")
                let last = try await dev.send(",'gas':'0x80000','data':'0x01'")
                try await dev.call("evm_mine", "4000000000")
                blocks.insert(try await dev.block()["hash"]?.string)
                let state = try await dev.call("debug_traceTransaction", "'\(last)',{'tracer':'prestateTracer'}")
                #expect(state["\(Dev.contract)"]?["storage"]?[Dev.word(0)]?.string == Dev.word(start + 1))
                try await dev.call("evm_revert", "'\(snapshot)'")
            }
            #expect(blocks.count == 1)
        }
    }

    @Test func readNoMoreThanTheFirstTransaction() async throws {
        let store = WatchedStore()
        let node = try TestNode(store: store, executor: EVMExecutor())
        for account in 0..<8 { _ = try await node.submit(PooledTransaction(EthMethodTests.transfer(from: account))) }
        let transactions = try #require(try node.chain.body(try node.seal().hash)?.transactions)
        store.watch()
        try await withServer(node) { (client) async throws in
            var reads: [Int] = []
            for index in [7, 0, 7] {
                let before = store.counts.reads
                _ = try await client.result("debug_traceTransaction", #""\#(transactions[index].hash)""#)
                reads.append(store.counts.reads - before)
            }
            #expect(reads[2] <= reads[1])
        }
    }
}
