import Foundation
import StarlingBlocks
import StarlingExecution
import StarlingTestIO
import Testing

@testable import StarlingGenesis

@Suite("The cache of a large genesis") struct GenesisCacheTests {
    @Test(arguments: ["", #", "nonce": "0x7""#]) func aCacheCountsOnlyIfItAndItsFileAreUnchanged(_ tail: String) throws
    {
        let temporary = TemporaryDirectory()
        let directory = temporary.path("data")
        func text(_ value: Int) -> [UInt8] {
            let account =
                #""\#(String(repeating: "b1", count: 20))": {"balance": "5", "nonce": "2", "code": "0x00", "storage": {"0x01": "0x0\#(value)"}}"#
            let start = #"{"config": {"chainId": 7}, "gasLimit": "30000000", "difficulty": "1", "alloc": {"#
            return Array("\(start)\(account)}\(tail)}".utf8) + repeatElement(0x20, count: 1 << 20)
        }
        func parse(_ value: Int, writes: Bool = false) throws -> Genesis {
            try GenesisCache(directory: directory, isWritable: writes).parse(text(value), file: "").genesis
        }
        let plain = try GenesisFile.parse(text(1), file: "").genesis
        #expect(try parse(1, writes: true) == plain && parse(1) == plain)
        #expect(try parse(1).knownStateRoot == GenesisState.block(of: plain).header.stateRoot)
        #expect(try parse(2).knownStateRoot == nil && parse(2) != plain)
        let file = URL(fileURLWithPath: directory + "/genesis-cache")
        try (Data(contentsOf: file).dropLast() + [3]).write(to: file)
        #expect(try parse(1).knownStateRoot == nil && parse(1) == plain)
    }
}
