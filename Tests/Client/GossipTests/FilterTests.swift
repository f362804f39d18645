import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

@Suite struct FilterTests {
    /// The authors' vectors: the key is the bytes 0 … 15, the input the bytes 0 … n-1.
    @Test(
        arguments: [
            (0, 0x726f_db47_dd0e_0e31), (1, 0x74f8_39c5_93dc_67fd), (2, 0x0d6c_8009_d9a9_4f5a),
            (3, 0x8567_6696_d7fb_7e2d), (15, 0xa129_ca61_49be_45e5),
        ] as [(Int, UInt64)])
    func sipHash(count: Int, expected: UInt64) {
        let hash = SipHash(key: (0x0706_0504_0302_0100, 0x0f0e_0d0c_0b0a_0908))
        let input = (0..<count).map { UInt8($0) }
        #expect(hash.hash(input) == expected)
        #expect(hash.hash(Array(input.prefix(7)), Array(input.dropFirst(7))) == expected)
    }

    @Test func theSquareRootIsRoundedUpOnlyForFewPeers() {
        #expect([0, 1, 2, 3, 4, 5, 9, 10, 37, 49].map(PushChoice.count) == [0, 1, 2, 2, 2, 3, 3, 4, 7, 7])
        #expect([50, 63, 64, 65, 100].map(PushChoice.count) == [7, 7, 8, 8, 10])
    }

    @Test func theChoiceIsStableForATopicAndFairOverTopics() {
        let peers = (1...16).map { makePeer(UInt64($0)) }
        let choice = PushChoice(hash: SipHash(key: (1, 2)), localID: makePeer(99).id)
        var counts: [ConnectionID: Int] = [:]
        for topic in 0..<400 {
            let bytes = [UInt8(topic >> 8), UInt8(topic & 255)]
            let chosen = choice.choose(peers, topic: bytes)
            #expect(chosen.count == 4)
            #expect(choice.choose(peers.reversed(), topic: bytes) == chosen, "the order of peers doesn't matter")
            for peer in chosen { counts[peer.connection, default: 0] += 1 }
        }
        // A hundred times each on average.
        #expect(counts.values.allSatisfy { (60...140).contains($0) })
        let other = PushChoice(hash: SipHash(key: (3, 4)), localID: makePeer(99).id)
        #expect(
            (0..<20).contains { other.choose(peers, topic: [UInt8($0)]) != choice.choose(peers, topic: [UInt8($0)]) })
    }
}

extension PushChoice {
    /// The chosen peers.
    func choose(_ peers: [Peer], topic: [UInt8]) -> [Peer] {
        indices(peers.lazy.map(\.id), topic: topic).map { peers[$0] }
    }
}
