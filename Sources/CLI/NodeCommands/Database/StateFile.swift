import StarlingBlocks
import StarlingCommandSupport
import StarlingExecution
import StarlingFiles
import StarlingGenesis
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// A file with the state after a block, as `geth dump` writes it.
struct StateFile {
    private let path: String
    private let dump: StateDump

    init(_ path: String) throws {
        self.path = path
        dump = try StateDump(try InputFile.textBytes(path, .state), file: path)
    }

    /// Imports the dump as the head's state. Throws unless its root matches the head's state root.
    func load(into chain: ChainStore, after head: ChainHead) throws {
        guard try StateLead.executedBlock(of: chain)?.hash != head.hash else {
            return print("the state of the head is already stored")
        }
        if try chain.statesKept > StateHead.rowsKept && chain.stateHead()?.block.number ?? 0 > 0 {
            throw SetupError(
                "--state would delete the states that --state-history keeps; to give them up, add --state-history "
                    + "\(StateHead.rowsKept) --shrink-state-history")
        }
        // The first pass only computes the root, so that a wrong file changes nothing.
        let root = try load(into: nil, "checked").root
        guard root == head.stateRoot else {
            throw SetupError(
                "\(path) isn't the state after block \(head.number): its root is \(root), the block's is \(head.stateRoot). "
                    + "A dump must have all accounts and slots, including those without a preimage")
        }
        var (_, batch) = try load(into: chain, "written")
        batch.finishState(after: BlockID(number: head.number, hash: head.hash), root: root)
        try chain.store.write(batch, durable: true)
        print("state of block \(head.number): \(counted(dump.accounts.count, "account"))")
    }

    private func load(into chain: ChainStore?, _ verb: String) throws -> (root: Hash32, rest: WriteBatch) {
        let bar = ProgressLine()
        defer { bar.end() }
        var loader = StateLoader(into: chain)
        for (index, entry) in dump.accounts.enumerated() {
            // Only the first pass can be cancelled: the writing pass has already deleted the old state.
            if chain == nil { try Task.checkCancellation() }
            try loader.add(entry.account, at: entry.hash, code: entry.code, slots: entry.slots)
            if index % 4096 == 0 {
                bar.update(Double(index) / Double(dump.accounts.count), "\(counted(index, "account")) \(verb)")
            }
        }
        return loader.finish()
    }
}
