import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import Testing

@testable import StarlingDiscovery

/// The known answers of the specification (discv5-wire-test-vectors.md), both ways.
@Suite struct WireV5Tests {
    static func bytes(_ hex: String) throws -> [UInt8] { try #require([UInt8](hex: hex)) }

    private static let zeroIV = [UInt8](repeating: 0, count: 16)
    private static let nonce = [UInt8](repeating: 0xff, count: 12)
    /// The part that the challenge-data of all examples share; the sequence number follows.
    private static let challenge =
        "000000000000000000000000000000006469736376350001010102030405060708090a0b0c00180102030405060708090a0b0c0d0e0f10"

    let a: PrivateKey
    let b: PrivateKey
    var idOfA: NodeID { a.publicKey.nodeID }
    var idOfB: NodeID { b.publicKey.nodeID }

    init() throws {
        a = try PrivateKey(hex: "eef77acb6c6a6eebc5b363a475ac583ec7eccdb42b6481424c60f59aa326547f")
        b = try PrivateKey(hex: "66fb62bfbd66b9177a138c1e5cddbe4f7c30c343e94e68df8769459cb1cde628")
        #expect(idOfA.hex.hasSuffix("aaaa8419e9f49d0083561b48287df592939a8d19947d8c0ef88f2a4856a69fbb"))
        #expect(idOfB.hex.hasSuffix("bbbb9d047f0488c0b5a93c1c3f2d8bafc7c8ff337024a55434a0d0555de64db9"))
    }

    @Test func aMessage() throws {
        let expected = try Self.bytes(
            "00000000000000000000000000000000088b3d4342774649325f313964a39e55ea96c005ad52be8c7560413a7008f16c9e6d2f43"
                + "bbea8814a546b7409ce783d34c4f53245d08dab84102ed931f66d1492acb308fa1c6715b9d139b81acbdcc")
        let packet = try PacketV5(datagram: expected[...], to: idOfB)
        #expect(packet.authdata == .message(from: idOfA) && packet.nonce == Self.nonce)
        let key = [UInt8](repeating: 0, count: 16)
        let plaintext = try #require(
            AES128GCM.open(packet.message, key: key, nonce: packet.nonce, authenticating: packet.head))
        let ping = MessageV5(requestID: [0, 0, 0, 1], .ping(recordSeq: 2))
        #expect(try MessageV5(plaintext) == ping)
        let again = PacketV5(.message(from: idOfA), nonce: Self.nonce, maskingIV: Self.zeroIV)
        let message = AES128GCM.seal(ping.encoded, key: key, nonce: Self.nonce, authenticating: again.head)
        #expect(again.masked(for: idOfB, message: message) == expected)
    }

    @Test func whoareyou() throws {
        let expected = try Self.bytes(
            "00000000000000000000000000000000088b3d434277464933a1ccc59f5967ad1d6035f15e528627dde75cd68292f9e6c27d6b66"
                + "c8100a873fcbaed4e16b8d")
        let packet = try PacketV5(datagram: expected[...], to: idOfB)
        let authdata = PacketV5.Authdata.whoareyou(idNonce: Array(1...16), recordSeq: 0)
        #expect(packet.authdata == authdata && packet.nonce == Array(1...12) && packet.message.isEmpty)
        #expect(packet.head == (try Self.bytes(Self.challenge + "0000000000000000")))
        let again = PacketV5(authdata, nonce: Array(1...12), maskingIV: Self.zeroIV)
        #expect(again.masked(for: idOfB, message: []) == expected)
    }

    /// The ephemeral key of the examples.
    private func ephemeral() throws -> PrivateKey {
        try PrivateKey(hex: "0288ef00023598499cb6c940146d050d2b1fb914198c327f76aad590bead68b6")
    }

    /// Seals a ping with a handshake as node A would, and checks it as node B would.
    private func check(_ expected: [UInt8], seq: String, key: String, record: [UInt8]) throws {
        let challenge = try Self.bytes(Self.challenge + seq)
        let ephemeral = try ephemeral()
        let point = ephemeral.publicKey.compressed
        let handshake = HandshakeV5(
            source: idOfA, signature: SessionKeysV5.sign(challenge, ephemeralKey: point, recipient: idOfB, by: a),
            ephemeralKey: point, record: record)
        let keys = SessionKeysV5(
            secret: try ephemeral.sharedPoint(with: b.publicKey), challenge: challenge, initiator: idOfA,
            recipient: idOfB)
        #expect(keys.initiator == (try Self.bytes(key)))
        let packet = PacketV5(.handshake(handshake), nonce: Self.nonce, maskingIV: Self.zeroIV)
        let ping = MessageV5(requestID: [0, 0, 0, 1], .ping(recordSeq: 1))
        let message = AES128GCM.seal(
            ping.encoded, key: keys.initiator, nonce: Self.nonce, authenticating: packet.head)
        #expect(packet.masked(for: idOfB, message: message) == expected)

        let received = try PacketV5(datagram: expected[...], to: idOfB)
        #expect(received.authdata == .handshake(handshake))
        #expect(
            SessionKeysV5.verify(
                handshake.signature, challenge, ephemeralKey: point, recipient: idOfB, by: a.publicKey))
        let seen = SessionKeysV5(
            secret: try b.sharedPoint(with: PublicKey(compressed: handshake.ephemeralKey)), challenge: challenge,
            initiator: idOfA, recipient: idOfB)
        #expect(seen == keys)
        let plaintext = try #require(
            AES128GCM.open(
                received.message, key: keys.initiator, nonce: received.nonce, authenticating: received.head))
        #expect(try MessageV5(plaintext) == ping)
    }

    @Test func aHandshake() throws {
        let expected = try Self.bytes(
            "00000000000000000000000000000000088b3d4342774649305f313964a39e55ea96c005ad521d8c7560413a7008f16c9e6d2f43"
                + "bbea8814a546b7409ce783d34c4f53245d08da4bb252012b2cba3f4f374a90a75cff91f142fa9be3e0a5f3ef268ccb9065ae"
                + "ecfd67a999e7fdc137e062b2ec4a0eb92947f0d9a74bfbf44dfba776b21301f8b65efd5796706adff216ab862a9186875f94"
                + "94150c4ae06fa4d1f0396c93f215fa4ef524f1eadf5f0f4126b79336671cbcf7a885b1f8bd2a5d839cf8")
        try check(
            expected, seq: "0000000000000001", key: "4f9fac6de7567d1e3b1241dffe90f662", record: [])
    }

    @Test func aHandshakeWithARecord() throws {
        let expected = try Self.bytes(
            "00000000000000000000000000000000088b3d4342774649305f313964a39e55ea96c005ad539c8c7560413a7008f16c9e6d2f43"
                + "bbea8814a546b7409ce783d34c4f53245d08da4bb23698868350aaad22e3ab8dd034f548a1c43cd246be98562fafa0a1fa86"
                + "d8e7a3b95ae78cc2b988ded6a5b59eb83ad58097252188b902b21481e30e5e285f19735796706adff216ab862a9186875f94"
                + "94150c4ae06fa4d1f0396c93f215fa4ef524e0ed04c3c21e39b1868e1ca8105e585ec17315e755e6cfc4dd6cb7fd8e1a1f55"
                + "e49b4b5eb024221482105346f3c82b15fdaae36a3bb12a494683b4a3c7f2ae41306252fed84785e2bbff3b022812d0882f06"
                + "978df84a80d443972213342d04b9048fc3b1d5fcb1df0f822152eced6da4d3f6df27e70e4539717307a0208cd208d65093cc"
                + "ab5aa596a34d7511401987662d8cf62b139471")
        let received = try PacketV5(datagram: expected[...], to: idOfB)
        guard case .handshake(let handshake) = received.authdata else {
            Issue.record("no handshake")
            return
        }
        let record = try NodeRecord(encoded: handshake.record)
        #expect(record.id == idOfA && record.seq == 1)
        try check(
            expected, seq: "0000000000000000", key: "53b1c075f41876423154e157470c2f48", record: record.encoded)
    }

    @Test func cryptographicPrimitives() throws {
        let key = try PrivateKey(hex: "fb757dc581730490a1d7a00deea65e9b1936924caaea8f44d476014856b68736")
        let point = try Self.bytes("039961e4c2356d61bedb83052c115d311acb3a96f5777296dcf297351130266231")
        #expect(
            try key.sharedPoint(with: PublicKey(compressed: point))
                == Self.bytes("033b11a2a1f214567e1537ce5e509ffd9b21373247f2a3ff6841f4976f53165e7e"))
        let challenge = try Self.bytes(Self.challenge + "0000000000000000")
        let destination = try Self.bytes("0317931e6e0840220642f230037d285d122bc59063221ef3226b1f403ddc69ca91")
        let keys = SessionKeysV5(
            secret: try key.sharedPoint(with: PublicKey(compressed: destination)), challenge: challenge,
            initiator: idOfA, recipient: idOfB)
        #expect(keys.initiator == (try Self.bytes("dccc82d81bd610f4f76d3ebe97a40571")))
        #expect(keys.recipient == (try Self.bytes("ac74bb8773749920b0d3a8881c173ec5")))
        let signature = SessionKeysV5.sign(challenge, ephemeralKey: point, recipient: idOfB, by: key)
        #expect(
            signature
                == (try Self.bytes(
                    "94852a1e2318c4e5e9d422c98eaf19d1d90d876b29cd06ca7cb7546d0fff7b484fe86c09a064fe72bdbef73ba8e9c34df0cd"
                        + "2b53e9d65528c2c7f336d5dfc6e6")))
        let sealed = AES128GCM.seal(
            try Self.bytes("01c20101"), key: try Self.bytes("9f2d77db7004bf8a1a85107ac686990b"),
            nonce: try Self.bytes("27b5af763c446acd2749fe8e"),
            authenticating: try Self.bytes("93a7400fa0d6a694ebc24d5cf570f65d04215b6ac00757875e3f3a5f42107903"))
        #expect(sealed == (try Self.bytes("a5d12a2d94b8ccb3ba55558229867dc13bfa3648")))
    }

    static let messages: [MessageV5.Body] = [
        .ping(recordSeq: 0), .pong(recordSeq: 1 << 40, to: Endpoint(ip: .v6(1, 2), port: 9)),
        .findNode(distances: [0, 256, 1]), .findNode(distances: []), .nodes(total: 3, records: [[0xc0], [0xc1, 5]]),
        .talkRequest(protocolID: [1, 2], message: []), .talkResponse([7]),
    ]

    @Test func messagesComeBack() throws {
        for body in Self.messages {
            for count in 0...8 {
                let id = try #require(RequestIDV5([UInt8](repeating: 0, count: count)))
                let message = MessageV5(requestID: id, body)
                #expect(id.bytes.count == count)
                #expect(try MessageV5(message.encoded) == message)
                // As in go-ethereum, nothing may follow.
                #expect(throws: PacketErrorV5.self) { try MessageV5(message.encoded + [0]) }
                for end in 0..<message.encoded.count {
                    #expect(throws: PacketErrorV5.self) { try MessageV5(Array(message.encoded.prefix(end))) }
                }
            }
        }
        #expect(throws: PacketErrorV5.unknownMessage(7)) { try MessageV5([7, 0xc0]) }
        // A ping with an id of nine bytes.
        let long = [1, 0xcb, 0x89] + [UInt8](repeating: 1, count: 9) + [0x80]
        #expect(RequestIDV5([UInt8](repeating: 1, count: 9)) == nil)
        #expect(throws: PacketErrorV5.invalidRequestID) { try MessageV5(long) }
    }
}
