import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

@Suite("st.txids/1") struct ShortIDTests {
    let wallet = Wallet(1)
    let peers = (1...9).map { number -> Peer in
        var peer = makePeer(UInt64(number))
        peer.shared = [TxIDsCapability.name]
        return peer
    }
    let theirs = ShortIDSalt(key0: 3, key1: 4)

    /// A node whose peers have sent their salt, and the node's own salt.
    private func node(_ start: GossipRounds = .afterLatePushes()) throws -> (GossipRounds, ShortIDSalt) {
        var rounds = start
        rounds.join(peers)
        for peer in peers { rounds.receive(.salt(theirs), from: peer) }
        let salts = rounds.gossip.takeShortIDMessages().compactMap { sent -> ShortIDSalt? in
            if case .salt(let salt) = sent.message { salt } else { nil }
        }
        #expect(salts.count == peers.count)
        return (rounds, try #require(salts.first))
    }

    @Test func anIDIsTheTruncatedSipHashOfTheHash() throws {
        // The SipHash-2-4 reference vector for 32 bytes is 0x7127512f72f27cce.
        let salt = ShortIDSalt(key0: 0x0706_0504_0302_0100, key1: 0x0f0e_0d0c_0b0a_0908)
        #expect(salt.id(of: try #require(Hash32(Array(UInt8(0)..<32)))) == 0x512f_72f2_7cce)
    }

    @Test func smallTransactionsAreAnnouncedByIDAndLargeOnesByHash() throws {
        var (rounds, _) = try node()
        let small = wallet.transfer(0)
        let large = wallet.transfer(1, gas: 1_000_000, data: [UInt8](repeating: 0, count: 4096))
        rounds.add(wallet, [small, large])
        let (sent, short) = (rounds.actions(), rounds.gossip.takeShortIDMessages())
        #expect(sent.transactions.count == 5 && short.count == 4)
        #expect(short.allSatisfy { $0.message == .newIDs(first: 0, ack: 0, [theirs.id(of: small.hash)]) })
        #expect(sent.announced.count == 9 && sent.announced.values.allSatisfy { $0 == [large.hash] })
        let asker = try #require(short.first?.peer)
        rounds.receive(.expand(ack: 1, positions: [0]), from: asker)
        #expect(rounds.actions().announced == [asker.connection.rawValue: [small.hash]])
    }

    @Test func aTransactionThatArrivesInTimeNeedsNoExpansionAndIsNotSentBack() throws {
        var (rounds, salt) = try node()
        let transaction = wallet.transfer(0)
        let announcement = TxIDsMessage.newIDs(first: 0, ack: 0, [salt.id(of: transaction.hash)])
        for peer in peers[0..<4] { rounds.receive(announcement, from: peer) }
        rounds.receive(.transactions(EncodedList([transaction])), from: peers[4])
        for peer in peers[5...] { rounds.receive(announcement, from: peer) }
        rounds.add(wallet, [transaction])
        rounds.wait(.seconds(2))
        #expect(rounds.actions().messages == 0)
        #expect(rounds.gossip.takeShortIDMessages().isEmpty)
    }

    @Test func aMissingTransactionIsExpandedByAllAnnouncersAndFetchedAtOnce() throws {
        var (rounds, salt) = try node()
        let transaction = wallet.transfer(0)
        for peer in peers[0..<2] {
            rounds.receive(.newIDs(first: 5, ack: 0, [salt.id(of: transaction.hash)]), from: peer)
        }
        rounds.wait(.milliseconds(499))
        #expect(rounds.gossip.takeShortIDMessages().isEmpty)
        rounds.wait(.milliseconds(1))
        let requests = rounds.gossip.takeShortIDMessages()
        #expect(requests.map(\.peer) == Array(peers[0..<2]))
        #expect(requests.allSatisfy { $0.message == .expand(ack: 6, positions: [5]) })
        // The first announcer never responds.
        rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements([.init(transaction)])), from: peers[1])
        #expect(rounds.actions().requests.map(\.hashes) == [[transaction.hash]])
    }

    @Test func aSilentPeerGainsNothingByAnnouncingAnIDFirst() throws {
        var (rounds, salt) = try node(GossipRounds())
        let transaction = wallet.large(0)
        rounds.receive(.newIDs(first: 0, ack: 0, [salt.id(of: transaction.hash)]), from: peers[0])
        rounds.wait(.milliseconds(1))
        for peer in peers[0..<2] {
            rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements([.init(transaction)])), from: peer)
        }
        rounds.wait(.milliseconds(500))
        #expect(rounds.actions().requests.map(\.peer) == [1, 2])
    }

    @Test func aFullWindowFallsBackToHashesUntilItIsAcknowledged() {
        var exchange = ShortIDExchange(salt: theirs)
        exchange.peerJoined(peers[0])
        let hashes = [Hash32](repeating: .zero, count: TxIDsMessage.window + 2)
        #expect(exchange.announce(hashes, to: peers[0]) { $0 }.count == hashes.count, "no salt yet")
        _ = exchange.received(.salt(theirs), from: peers[0], due: .start) { _ in true }
        #expect(exchange.announce(hashes, to: peers[0]) { $0 }.count == 2)
        _ = exchange.received(.newIDs(first: 0, ack: 10, []), from: peers[0], due: .start) { _ in true }
        #expect(exchange.announce(hashes, to: peers[0]) { $0 }.count == hashes.count - 10)
    }

    @Test func aReceiverWithNothingToAnnounceStillAcknowledges() throws {
        var (rounds, salt) = try node()
        let transaction = wallet.transfer(0)
        rounds.add(wallet, [transaction])
        _ = rounds.gossip.takeShortIDMessages()
        let ids = [UInt64](repeating: salt.id(of: transaction.hash), count: TxIDsMessage.window / 4)
        rounds.receive(.newIDs(first: 0, ack: 0, ids), from: peers[0])
        #expect(rounds.gossip.takeShortIDMessages().map(\.message) == [.expand(ack: 1024, positions: [])])
    }

    @Test(arguments: [
        [TxIDsMessage.salt(ShortIDSalt(key0: 0, key1: 0))],
        [.expand(ack: 1, positions: [])],
        [.expand(ack: 0, positions: [0])],
        [.newIDs(first: 0, ack: .max, [])],
        [.newIDs(first: 0, ack: 0, [1]), .newIDs(first: 0, ack: 0, [2])],
        [.newIDs(first: 0, ack: 0, Array(0..<4096)), .newIDs(first: 4096, ack: 0, [4096])],
    ])
    func theLastMessageIsAViolation(messages: [TxIDsMessage]) throws {
        var (rounds, _) = try node()
        for message in messages {
            #expect(rounds.actions().offences.isEmpty)
            rounds.receive(message, from: peers[0])
        }
        #expect(rounds.actions().offences == [1: [.protocolBreach]])
    }
}

extension GossipRounds {
    fileprivate mutating func receive(_ message: TxIDsMessage, from peer: Peer) {
        gossip.received(message, from: peer, pool: pool, now: now)
    }
}
