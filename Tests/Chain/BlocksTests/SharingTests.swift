import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("What is shared can't be told from a copy")
struct SharingTests {
    @Test func aChangedHeaderLeavesItsCopyAlone() {
        var header = Header()
        header.number = 7
        var copy = header
        #expect(copy == header)
        copy.number = 8
        copy.extraData.append(1)
        #expect(header.number == 7 && header.extraData.isEmpty && copy != header && copy.hash != header.hash)
    }

    @Test func aFalseBodyIsNotTakenForTheKnownOne() {
        SharedResults.current.withValue(SharedResults()) {
            let (empty, other) = (BlockBody(), BlockBody(ommers: [Header()]))
            #expect(Block(header: Header(), body: empty).body == empty)
            #expect(Block(header: Header(), body: other).body == other)
        }
    }

    @Test func aSignatureIsKnownForItsOwnHashOnly() throws {
        var random = NodeRandom(seed: 1)
        let key = PrivateKey.generate(using: &random)
        let (signed, other) = (Keccak256.hash([1]), Keccak256.hash([2]))
        let signature = key.sign(signed)
        let expected = try [signed, other, signed].map(signature.recover)
        let shared = SharedResults()
        let found = try SharedResults.current.withValue(shared) { try [signed, other, signed].map(signature.recover) }
        #expect(found == expected && found[0] == key.publicKey && found[1] != key.publicKey && shared.recoveries == 3)
    }

    @Test func oldResultsAreForgotten() {
        let shared = SharedResults(capacity: 2)
        var computed: [UInt8] = []
        for input: UInt8 in [1, 1, 2, 3, 1, 4, 5, 1] { shared.result(for: [input]) { computed.append(input) } }
        #expect(computed == [1, 2, 3, 4, 5, 1])
    }
}
