import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

@Suite struct PeerKnowledgeTests {
    /// Up to 100 peers come and go, so the rows widen twice and columns are reused.
    @Test func itAgreesWithADictionaryPerPeer() {
        var random = NodeRandom(seed: 1)
        let hashes = (0..<600).map { _ in Hash32(random.bytes(32)) ?? .zero }
        let needed = Set(hashes.prefix(100))
        var knowledge = PeerKnowledge()
        var peers: [(column: PeerKnowledge.Column, model: [Hash32: PeerKnowledge.State])] = []
        var mismatches = 0
        for step in 0..<20_000 {
            if step % 100 == 0 { peers.append((knowledge.addColumn(), [:])) }
            if step % 200 == 199 { knowledge.removeColumn(peers.remove(at: step % peers.count).column) }
            let peer = Int.random(in: peers.indices, using: &random)
            let hash = hashes[Int.random(in: hashes.indices, using: &random)]
            let state: PeerKnowledge.State = Bool.random(using: &random) ? .held : .announced
            let isChanged = knowledge.insert(hash, peers[peer].column, as: state)
            let expected = state.rawValue > (peers[peer].model[hash]?.rawValue ?? 0)
            if expected { peers[peer].model[hash] = state }
            if needed.contains(hash), isChanged != expected { mismatches += 1 }
            knowledge.sweep(keeping: needed.contains)
        }
        for peer in peers { mismatches += needed.count { knowledge[$0, peer.column] != peer.model[$0] ?? .unknown } }
        #expect(mismatches == 0)
        #expect(knowledge.count <= 256)
    }

    @Test func aFloodOfAnnouncementsTakesNoRows() {
        var rounds = GossipRounds()
        let peer = makePeer(1)
        rounds.join([peer])
        var random = NodeRandom(seed: 2)
        let entries = (0..<4000).map { _ in
            TransactionAnnouncements.Entry(type: 2, size: 100, hash: Hash32(random.bytes(32)) ?? .zero)
        }
        rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements(entries)), from: peer)
        #expect(rounds.gossip.peers.knowledge.count == 0)
    }

    @Test func aPeerThatAnnouncedFirstGetsNothingBack() {
        var rounds = GossipRounds()
        let (peers, wallet) = ((1...3).map { makePeer($0) }, Wallet(1))
        let transaction = wallet.transfer(0)
        rounds.join(peers)
        rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements([.init(transaction)])), from: peers[0])
        rounds.receive(.transactions(EncodedList([transaction])), from: peers[1])
        rounds.add(wallet, [transaction])
        let sent = rounds.actions()
        #expect(Set(sent.transactions.keys).union(sent.announced.keys) == [3])
    }
}
