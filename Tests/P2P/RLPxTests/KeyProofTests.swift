import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingTestVectors
import Testing

@testable import StarlingRLPx

@Suite("The key proof and frames of the QUIC draft")
struct KeyProofTests {
    private let keys = (1...3).compactMap { try? PrivateKey([UInt8](repeating: $0, count: 32)) }
    private let binding = Keccak256.hash([1])

    private func proof(of index: Int, binding: Hash32) -> [UInt8] {
        var initiator = KeyProof(binding: binding, identity: keys[index], expecting: keys[2].publicKey)
        return initiator.takeOutput()
    }

    @Test(.enabled(if: TestVectors.isPresent, "no vectors")) func goEthereumsProofIsAcceptedByteByByte() throws {
        let vector = try TestVectors.json("09-p2p/quic/proof.json")
        func bytes(_ name: String) throws -> [UInt8] { try #require(vector[name]?.string.flatMap { [UInt8](hex: $0) }) }
        var recipient = KeyProof(
            binding: try #require(Hash32(bytes("exported_key"))), identity: keys[0], expecting: nil)
        let proof = try bytes("proof")
        for byte in proof.dropLast() {
            #expect(try recipient.receive([byte]) == nil && recipient.takeOutput().isEmpty)
        }
        let completed = try #require(try recipient.receive(proof.suffix(1) + [7]))
        #expect(try completed.remoteKey.compressed == bytes("public_key") && completed.rest == [7])
        #expect(recipient.takeOutput().count == 83)
    }

    @Test func anInitiatorAcceptsOnlyTheDialedNodeInThisSession() throws {
        let initiator = KeyProof(binding: binding, identity: keys[0], expecting: keys[1].publicKey)
        for wrong in [proof(of: 2, binding: binding), proof(of: 1, binding: .zero), proof(of: 0, binding: binding)] {
            var copy = initiator
            #expect(throws: RLPxError.invalidKey) { try copy.receive(wrong[...]) }
        }
        var copy = initiator
        #expect(try copy.receive(proof(of: 1, binding: binding)[...])?.remoteKey == keys[1].publicKey)
    }

    @Test func aRecipientRefusesItsOwnProofAndOtherProtocols() {
        var recipient = KeyProof(binding: binding, identity: keys[0], expecting: nil)
        var other = recipient
        #expect(throws: RLPxError.invalidKey) { try recipient.receive(proof(of: 0, binding: binding)[...]) }
        #expect(throws: RLPxError.malformedHandshake(.invalidValue)) { try other.receive(Array("GET".utf8)[...]) }
    }

    @Test func framesHaveACodeAndALengthAndAreLimitedByTheirHeader() throws {
        var codec = FrameCodec(.compact, maxContentBytes: 4)
        var wire: [UInt8] = []
        let payload: [UInt8] = [7, 8, 9]
        try codec.seal(code: 0x110, payload: payload.span, into: &wire)
        #expect(wire == [1, 0x10, 0, 0, 3, 7, 8, 9])
        var opened: [[UInt64]] = []
        for byte in wire + [0, 2, 0, 0, 0] {
            codec.append([byte])
            try codec.open { code, bytes in opened.append([code] + bytes.indices.map { UInt64(bytes[$0]) }) }
        }
        #expect(opened == [[0x110, 7, 8, 9], [2]])
        codec.append([0, 16, 0, 0, 4])
        let result = Result { () throws(RLPxError) in try codec.open { _, _ in true } }
        #expect(result == .failure(.frameTooLarge(bytes: 5, limit: 4)))
    }
}
