import StarlingBlocks
import StarlingExecution
import StarlingGenesis
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import StarlingTestVectors
import Testing

/// A file of `geth dump`: the state that follows from the accounts of its head.
@Suite(.enabled(if: TestVectors.isPresent, noVectors))
struct StateDumpTests {
    @Test(arguments: [
        ("02-geth-ethtest/headstate.json.gz", "8fcfb02cfca007773bd55bc1c3e50a3c8612a59c87ce057e5957e8bf17c1728b"),
        ("02b-execution-apis-chain/headstate.json", nil),
    ]) func accountsHaveTheRoot(file: String, root: String?) throws {
        let dump = try StateDump(try TestVectors.data(file), file: file)
        let chain = ChainStore(MemoryStore())
        var loader = StateLoader(into: chain)
        for entry in dump.accounts {
            try loader.add(entry.account, at: entry.hash, code: entry.code, slots: entry.slots)
        }
        var (found, batch) = loader.finish()
        #expect(found.hex == (try root ?? TestVectors.json(file)["root"]?.string))
        let block = BlockID(number: 600, hash: .zero)
        batch.finishState(after: block, root: found)
        try chain.store.write(batch, durable: true)
        let counts = try #require(try chain.verifyState())
        #expect(
            counts.accounts == dump.accounts.count && counts.slots == dump.accounts.reduce(0) { $0 + $1.slots.count })
    }

    /// The root is the one that go-ethereum has written for these accounts.
    @Test func anAccountOnEachLine() throws {
        let root = "c2db9d10ab3935654a0c2de3881598f5cf180a2ab57c49691cef9120e8669dc2"
        let slot = String(repeating: "0", count: 63) + "1"
        let text = """
            {"root":"0x\(root)"}
            {"balance":"5","nonce":2,"address":"0x0000000000000000000000000000000000000011"}\r
            {"balance":"0","nonce":0,"code":"0x6001","storage":{"0x\(slot)":"0102"},\
            "key":"0xe36c0f154a365e086c687050cee74bddde9997a1dedeb0e55217368c0ab6baa4"}

            """
        var loader = StateLoader(into: nil)
        for entry in try StateDump(Array(text.utf8), file: "dump.json").accounts {
            try loader.add(entry.account, at: entry.hash, code: entry.code, slots: entry.slots)
        }
        #expect(loader.finish().0.hex == root)
        let error = #expect(throws: GenesisFileError.self) {
            try StateDump(Array(text.utf8.dropLast(9)), file: "dump.json")
        }
        #expect(error?.description.hasPrefix("dump.json, line 3") == true)
    }

    @Test func mistakesHaveAPosition() {
        for (text, expected) in [
            ("{}", "accounts is missing"), (#"{"accounts":{"0x1":{}}}"#, "keyed by an address"),
            (#"{"accounts":{"0x0000000000000000000000000000000000000001":{"nonce":1}}}"#, "balance is missing"),
            (
                #"{"accounts":{"0x0000000000000000000000000000000000000001":{"storage":{"0x1":"1"}}}}"#,
                "keyed by a slot"
            ),
            (
                #"{"accounts":{"0x0000000000000000000000000000000000000001":{"storage":{"\#(Hash32.zero)":"x"}}}}"#,
                "64 hexadecimal digits"
            ),
        ] {
            do throws(GenesisFileError) {
                _ = try StateDump(Array(text.utf8), file: "dump.json")
                Issue.record("\(text)")
            } catch {
                #expect(
                    error.description.hasPrefix("dump.json, line 1") && error.description.contains(expected), "\(error)"
                )
            }
        }
    }
}
