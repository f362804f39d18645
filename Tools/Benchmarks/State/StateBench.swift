import Foundation
import StarlingBlocks
import StarlingExecution
import StarlingGenesis
import StarlingKeyValue
import StarlingPrimitives
import StarlingRocksStore
import StarlingStorage

/// `starling-bench-state GENESIS DATABASE ENTRIES BLOCKS CONTRACT...` writes the database that the serving node of
/// `./Tools/interop state-sync` starts from: a state of `ENTRIES` accounts and slots, and `BLOCKS` blocks of history. Each
/// `CONTRACT` is the address of a genesis account that gets a huge storage.
///
/// The blocks don't lead to the state, so the chain can be snap-synced and continued, but not executed from genesis.
@main
enum StateBench {
    static func main() {
        let arguments: [String] = Array(CommandLine.arguments.dropFirst())
        let contracts: [Address] = arguments.dropFirst(4).compactMap { Address(hex: $0) }
        guard !contracts.isEmpty, contracts.count == arguments.count - 4, let entries = Int(arguments[2]),
            entries >= 100_000, let blocks = Int(arguments[3]), blocks > 0
        else {
            fail("usage: starling-bench-state GENESIS DATABASE ENTRIES BLOCKS CONTRACT... (at least 100000 entries)")
        }
        guard !FileManager.default.fileExists(atPath: arguments[1]) else { fail("\(arguments[1]) already exists") }
        do {
            let genesis: Genesis = try GenesisFile.load(arguments[0])
            let store: RocksStore = try RocksStore.open(path: arguments[1], columns: ChainStore.columns)
            defer { store.close() }
            let chain: ChainStore = ChainStore(store)
            var history: GeneratedHistory = GeneratedHistory(after: try GenesisState.commit(genesis, into: chain))
            var state: GeneratedState = try GeneratedState(chain, genesis)
            try state.write(entries: entries, contracts: contracts)
            var scan: StateScan = .init()
            guard let root = try chain.buildTries(&scan, { _, _ in true }) else { fail("the tries are incomplete") }
            try history.write(blocks: blocks, root: root, to: store)
        } catch {
            fail("\(error)")
        }
    }

    private static func fail(_ message: String) -> Never {
        FileHandle.standardError.write(Data("starling-bench-state: \(message)\n".utf8))
        exit(1)
    }
}
