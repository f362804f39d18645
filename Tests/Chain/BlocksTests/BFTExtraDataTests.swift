import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import Testing

@Suite("The extra data of blocks that validators agree on")
struct BFTExtraDataTests {
    /// Besu's QbftExtraDataCodecTest.
    private static let known =
        "f8f0a00102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f20ea940000000000000000000000"
        + "000000000000000001940000000000000000000000000000000000000002d79400000000000000000000000000000000"
        + "0000000181ff83fedcbaf886b84100000000000000000000000000000000000000000000000000000000000000010000"
        + "00000000000000000000000000000000000000000000000000000000000a00b841000000000000000000000000000000"
        + "000000000000000000000000000000000a00000000000000000000000000000000000000000000000000000000000000"
        + "0100"

    private static func address(_ last: UInt8) throws -> Address {
        try #require(Address([UInt8](repeating: 0, count: 19) + [last]))
    }

    @Test func knownAnswer() throws {
        let bytes = try #require([UInt8](hex: Self.known))
        let extra = try BFTExtraData(rlp: bytes)
        #expect(extra.vanity == Hash32(Array(1...32)))
        #expect(extra.validators == [try Self.address(1), try Self.address(2)])
        #expect(extra.vote == BFTExtraData.Vote(recipient: try Self.address(1), adds: true))
        #expect(extra.round == 0xfedcba)
        #expect(extra.seals.map { $0.r.bytes.last } == [1, 10] && extra.seals.map { $0.s.bytes.last } == [10, 1])
        #expect(extra.rlp == bytes)
    }

    @Test func genesisOfOneValidator() throws {
        let validator = try #require(Address(hex: "71562b71999873db5b286df957af199ec94617f7"))
        #expect(
            Hex.encode(BFTExtraData(validators: [validator]).rlp)
                == "f83aa00000000000000000000000000000000000000000000000000000000000000000d59471562b71999873db5b286df957af"
                + "199ec94617f7c080c0")
    }

    @Test("round and seals change what validators sign, not the block's hash")
    func hashes() throws {
        let keys = try (1...4).map { try PrivateKey([UInt8](repeating: $0, count: 32)) }
        var header = Header()
        header.mixHash = .bftMixHash
        header.number = 1
        header.extraData = BFTExtraData(validators: keys.map(\.publicKey.address).sorted()).rlp
        let block = Block(header: header, body: BlockBody())
        let digests = try (0...2).map { try #require(header.bftDigest(round: $0)) }
        #expect(Set(digests).count == 3 && digests[0] == block.hash)
        let sealed = block.sealed(round: 2, keys[1...].map { $0.sign(digests[2]) } + [keys[0].sign(digests[1])])
        #expect(sealed.hash == block.hash && sealed.header != block.header)
        #expect(sealed.header.bftDigest(round: 2) == digests[2])
        // The seal of another round is somebody else's.
        #expect(
            sealed.header.bftSealers.intersection(keys.map(\.publicKey.address))
                == Set(keys[1...].map(\.publicKey.address)))
        #expect(try Header(rlp: sealed.header.rlp) == sealed.header)
        // As in Besu (BftBlockHashing), the genesis block is hashed as it is.
        var first = sealed.header
        first.number = 0
        #expect(first.hash == Keccak256.hash(first.rlp))
    }

    @Test("another mix hash makes another kind of block")
    func others() {
        var header = Header()
        header.extraData = BFTExtraData(validators: []).rlp
        #expect(header.bft == nil && header.bftSealers.isEmpty && header.hash == Keccak256.hash(header.rlp))
        header.mixHash = .bftMixHash
        header.extraData = [1, 2, 3]
        #expect(header.bft == nil && header.hash == Keccak256.hash(header.rlp))
    }

    @Test("two quorums share an honest validator", arguments: 1...40)
    func quorum(count: Int) {
        let faulty = (count - 1) / 3
        let quorum = BFTExtraData.quorum(of: count)
        #expect(2 * quorum - count > faulty && quorum <= count - faulty)
        // As in besu: two thirds, rounded up.
        #expect(3 * quorum >= 2 * count && 3 * (quorum - 1) < 2 * count)
    }
}
