import StarlingBlocks
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("The streaming JSON writer")
struct JSONWriterTests {
    /// The buffer starts with one byte, so that it grows within tokens of every kind.
    private func expect(_ tree: JSON, _ members: (inout JSONWriter) -> Void) {
        let text = JSONWriter.text(capacity: 1) { json in
            json.beginObject()
            members(&json)
            json.endObject()
        }
        #expect(String(decoding: text, as: UTF8.self) == String(decoding: tree.encoded, as: UTF8.self))
    }

    @Test func quantitiesOfEveryWidth() {
        var random = NodeRandom(seed: 46)
        var (power, noise) = (UInt256.one, UInt256.zero)
        for _ in 0..<256 {
            for value in [power, power &- 1, power &+ noise] {
                expect(["n": .quantity(value)]) { $0.quantity("n", value) }
            }
            (power, noise) = (power &+ power, noise &+ noise &+ UInt256(random.next() & 1))
        }
        expect(["n": .quantity(UInt256.max)]) { $0.quantity("n", UInt256.max) }
    }

    @Test func bytesOfEveryValueLengthAndAlignment() {
        let all = Array(UInt8.min...UInt8.max)
        for start in 0..<5 {
            for end in Array(start..<start + 10) + [256] {
                expect(["d": .data(all[start..<end])]) { $0.data("d", all[start..<end]) }
            }
        }
    }

    @Test func commasNullsAndEscapes() {
        let (hash, address) = (Hash32.emptyCodeHash, Address(lastBytesOf: .emptyCodeHash))
        var bloom = Bloom()
        bloom.insert(address)
        let tree: JSON = [
            "a": [[:], [], "\n×"], "q\"": [:], "h": [.data(hash), .data(hash)], "e": [], "t": .data(address),
            "b": .data(bloom), "x": nil, "y": nil, "z": nil, "f": false,
        ]
        expect(tree) { json in
            json.beginArray("a")
            json.beginObject()
            json.endObject()
            json.beginArray()
            json.endArray()
            json.value("\n×")
            json.endArray()
            json.key(escaping: "q\"")
            json.beginObject()
            json.endObject()
            json.data("h", [hash, hash])
            json.data("e", [Hash32]())
            json.data("t", address)
            json.data("b", bloom)
            json.data("x", nil as Hash32?)
            json.data("y", nil as Address?)
            json.quantity("z", nil)
            json.bool("f", false)
        }
    }
}
