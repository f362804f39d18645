import StarlingFuzzTargets
import StarlingSansIO
import Testing

/// A short, seeded run without coverage guidance, so that the ordinary tests try more than the seeds.
@Suite("Mutated seeds of the JSON-RPC parsers and typed messaging")
struct ParserMutationTests {
    @Test(arguments: ["json", "ipc", "http", "websocket", "values", "messaging", "topics2"])
    func propertiesHold(_ name: String) throws {
        let target = try #require(FuzzTarget.named(name))
        var random = NodeRandom(seed: 46)
        for seed in target.seeds() {
            for _ in 0..<50 {
                var bytes = seed
                for _ in 0...random.next() % 3 {
                    let (index, byte) = (Int(random.next() % UInt64(bytes.count)), random.bytes(1)[0])
                    switch random.next() % 4 {
                    case 0: bytes[index] = byte
                    case 1: bytes[index] ^= 1 << (byte & 7)
                    case 2: bytes.insert(contentsOf: seed.suffix(Int(byte)), at: index)
                    default:
                        bytes.replaceSubrange(
                            index..<min(bytes.count, index + Int(byte & 7)), with: [seed[index % seed.count]])
                    }
                }
                #expect(throws: Never.self, "\(bytes)") { try target.run(bytes) }
            }
        }
    }
}
