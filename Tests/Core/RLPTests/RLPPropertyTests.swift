import StarlingRLP
import StarlingSansIO
import Testing

@Suite struct RLPPropertyTests {
    /// Any structure decodes to itself, and no other bytes stand for it.
    @Test(arguments: UInt64(0)..<20)
    func structuresSurvive(seed: UInt64) throws {
        var random = NodeRandom(seed: seed)
        for _ in 0..<40 {
            let tree = RLPTree.random(depth: 5, using: &random)
            var writer = RLPWriter()
            tree.write(to: &writer)
            let bytes = writer.bytes
            try RLPValidator.validate(bytes[...])
            var reader = RLPReader(bytes)
            #expect(try RLPTree(from: &reader) == tree)
            #expect(reader.isAtEnd)
            for _ in 0..<40 {
                var damaged = bytes
                damaged[Int.random(in: 0..<bytes.count, using: &random)] = UInt8.random(in: 0...255, using: &random)
                try RLPTree.expectCanonical(damaged)
                try RLPTree.expectCanonical(Array(damaged.prefix(Int.random(in: 0...bytes.count, using: &random))))
            }
        }
    }
}
