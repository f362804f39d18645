import StarlingBencode
import StarlingPrimitives
import Testing

@testable import StarlingTorrent

@Suite("The peer wire parser")
struct PeerWireTests {
    static let handshake = PeerWireMessage.handshake(
        infoHash: Hash20(sha1Of: [1]), peerID: Hash20(), hasExtensions: true)
    static let vectors: [(message: PeerWireMessage, hex: String)] = [
        (
            handshake,
            "13426974546f7272656e742070726f746f636f6c0000000000100000bf8b4530d8d246dd74ac53a13471bba17941dff7"
                + Hash20().hex
        ),
        (.keepAlive, "00000000"), (.choke, "0000000100"), (.unchoke, "0000000101"), (.interested, "0000000102"),
        (.notInterested, "0000000103"), (.have(0xffff_fffe), "0000000504fffffffe"), (.bitfield([0xa0]), "0000000205a0"),
        (.request(BlockRange(piece: 1, offset: 2, length: 16_384)), "0000000d06000000010000000200004000"),
        (.block(piece: 1, offset: 2, [9]), "0000000a07000000010000000209"),
        (.cancel(BlockRange(piece: 1, offset: 2, length: 3)), "0000000d08000000010000000200000003"),
        (.extended(id: 3, [7]), "00000003140307"), (.unknown(id: 14), "000000010e"),
    ]

    private func parse(_ chunks: [[UInt8]]) throws -> [PeerWireMessage] {
        var (reader, messages) = (PeerWireReader(), [PeerWireMessage]())
        for chunk in chunks {
            reader.append(chunk)
            while let message = try reader.next() { messages.append(message) }
        }
        return messages
    }

    @Test func wholeByteByByteAndTruncated() throws {
        let messages = Self.vectors.map(\.message)
        #expect(messages.map { Hex.encode($0.encoded) } == Self.vectors.map(\.hex))
        let bytes = messages.flatMap(\.encoded)
        #expect(try parse([bytes]) == messages)
        #expect(try parse(bytes.map { [$0] }) == messages)
        for end in bytes.indices {
            let count = messages.indices.count { messages[...$0].flatMap(\.encoded).count <= end }
            #expect(try parse([Array(bytes[..<end])]) == Array(messages[..<count]))
        }
    }

    @Test(arguments: [
        (0, 2), (4, 4), (5, 200_000), (6, 14), (7, 8), (7, 16_394), (20, 1), (20, 40_000), (99, 0xffff_ffff),
    ])
    func refusesALengthBeforeItsPayload(id: Int, length: Int) {
        let header = (0..<4).map { UInt8(truncatingIfNeeded: length >> (24 - 8 * $0)) } + [UInt8(id)]
        #expect(throws: PeerWireReader.Failure.invalidLength(id: UInt8(id), bytes: length)) {
            try parse([Self.handshake.encoded, header])
        }
    }

    @Test func bitfieldsHaveTheHighestBitFirst() {
        let bytes: [UInt8] = [0x80, 0, 0, 0, 0, 0, 0, 0x01, 0x40]
        #expect(Bitfield(wire: bytes[...]).subtracting(Bitfield()) == [0, 63, 65])
        #expect(Bitfield(wire: bytes[...]).wire(pieceCount: 66) == bytes)
    }
}
