import Foundation
import StarlingBlocks
import StarlingExecution
import StarlingGenesis
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage

/// `starling-bench-floor GENESIS BLOCKS LAST` measures the least work that a node must do for the blocks up to `LAST` in a file of
/// `starling db export`. It prints the CPU seconds for sender recovery, execution and the state roots, as JSON. The state is in memory.
@main
struct FloorBench {
    private var seconds: [String: Double] = [:]

    static func main() {
        let arguments = CommandLine.arguments
        guard arguments.count == 4, let last = UInt64(arguments[3]) else {
            fail("usage: starling-bench-floor GENESIS BLOCKS LAST")
        }
        do {
            var bench = FloorBench()
            let blocks = Array(try Data(contentsOf: URL(filePath: arguments[2])))
            try bench.execute(blocks, through: last, on: GenesisFile.load(arguments[1]))
            print(String(decoding: try JSONEncoder().encode(bench.seconds), as: UTF8.self))
        } catch {
            fail("\(error)")
        }
    }

    private mutating func execute(_ blocks: [UInt8], through last: UInt64, on genesis: Genesis) throws {
        let chain = ChainStore(MemoryStore())
        _ = try GenesisState.commit(genesis, into: chain)
        var reader = RLPReader(blocks)
        while !reader.isAtEnd {
            let block = try Block(from: &reader)
            if block.number > 0, block.number <= last { try execute(block, in: chain, genesis.config) }
        }
    }

    private mutating func execute(_ block: Block, in chain: ChainStore, _ config: ChainConfig) throws {
        var state = try WorldState(after: block.header.parentHash, in: chain)
        let context = BlockContext(block.header, author: block.header.beneficiary)
        let transactions = try measure("recovery") {
            try block.transactions.map { try RecoveredTransaction(recovering: $0) }
        }
        _ = try measure("execution") {
            try EVMExecutor().execute(transactions, on: &state, in: context, config: config)
        }
        guard try measure("root", { try state.root() }) == block.header.stateRoot else {
            Self.fail("block \(block.number) has another state root")
        }
        var batch = WriteBatch()
        let id = BlockID(number: block.number, hash: block.hash)
        try chain.put(state.commit(), after: id, parent: block.header.parentHash, isHead: true, into: &batch)
        try chain.store.write(batch, durable: false)
    }

    private mutating func measure<Value>(_ name: String, _ body: () throws -> Value) rethrows -> Value {
        let start = clock()
        defer { seconds[name, default: 0] += Double(clock() - start) / Double(CLOCKS_PER_SEC) }
        return try body()
    }

    private static func fail(_ message: String) -> Never {
        FileHandle.standardError.write(Data("starling-bench-floor: \(message)\n".utf8))
        exit(1)
    }
}
