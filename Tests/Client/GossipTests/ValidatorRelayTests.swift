import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingTopics
import Testing

@testable import StarlingGossip

private let topic = Topic("votes")

/// One relay, whose peers 1 to 3 and whose engine are the test.
private struct Relay {
    var host = CapabilityHost(ValidatorRelay(.init(topic, maxSmallBytes: 1000)))
    var context = HostContext<any Sendable>(now: .start, random: NodeRandom(seed: 1))
    var pool = TransactionPool.standard()
    var sent: [(peer: UInt64, message: BFTMessage)] = []
    var responseIDs: [UInt8] = []
    var delivered: [[UInt8]] = []
    var published: [[UInt8]] = []
    var verdicts: [TopicVerdict] = []
    var offenders: [UInt64] = []
    var refusals: [String] = []

    init() { for peer in 1...3 as ClosedRange<UInt64> { call(.joined(makePeer(peer), index: 0)) } }

    var announcedTo: [UInt64] { sent.filter { $0.message.body == .have }.map(\.peer).sorted() }

    mutating func call(_ call: HostCall) { perform(host.call(call, &context).effects) }

    mutating func run(_ body: (inout ValidatorRelay, inout ValidatorRelay.Context) -> Void) {
        perform(host.run(&context, body).effects)
    }

    mutating func receive(_ body: BFTMessage.Body, about id: TopicMessageID, from peer: UInt64) {
        let message = BFTMessage(body, about: id)
        var writer = RLPWriter()
        message.encode(into: &writer)
        call(.received(ConnectionID(rawValue: peer), index: 0, id: message.id, payload: writer.bytes))
    }

    @discardableResult
    mutating func receiveOnTopic(_ bytes: [UInt8], from peer: Peer = makePeer(1)) -> TopicMessageID {
        let id = Topics2Capability.messageID(bytes, topic)
        call(.topicMessage(TopicMessage(topic: topic, id: id, bytes: bytes, from: peer)))
        return id
    }

    mutating func wait(_ duration: Duration) {
        let end = context.now + duration
        while let deadline = host.deadline, deadline <= end {
            context.now = deadline
            call(.deadlineReached)
        }
        context.now = end
    }

    /// Answers the requests to a peer, until there are none. Returns the requested indices.
    @discardableResult
    mutating func serve(_ message: OutlinedMessage, as peer: UInt64, limit: Int = 100) -> [Int] {
        var requested: [Int] = []
        for _ in 0..<limit {
            guard let request = sent.firstIndex(where: { $0.peer == peer }).map({ sent.remove(at: $0).message }) else {
                break
            }
            var response = BFTMessage.Body.outline(message.outline)
            if case .getTransactions(let list) = request.body {
                requested += list.indices
                response = .transactions(EncodedList(list.indices.map { message.transactions[$0] }))
            }
            receive(response, about: request.subject, from: peer)
        }
        return requested.sorted()
    }

    private mutating func perform(_ effects: [HostEffect<ValidatorRelay.Event>]) {
        for effect in effects {
            switch effect {
            case .send(let connection, let outbound):
                guard let message = outbound.rlp.flatMap({ try? BFTMessage(id: outbound.id, payload: $0[...]) }) else {
                    break
                }
                sent.append((connection.rawValue, message))
                if outbound.mustArrive { responseIDs.append(outbound.id) }
            case .run(let job):
                job.work()
                call(.jobCompleted(ticket: job.ticket))
            case .event(.needsPool):
                run { [pool] in $0.advance(pool: pool, blocks: BlockGossip(), isSyncing: false, &$1) }
            case .event(.message(let message)): delivered.append(message.bytes)
            case .event(.refused(let reason)): refusals.append(reason)
            case .topic(.publish(_, let bytes)): published.append(bytes)
            case .topic(.judge(_, let verdict)): verdicts.append(verdict)
            case .offence(let connection, _): offenders.append(connection.rawValue)
            default: break
            }
        }
    }
}

@Suite("st.bft/1") struct ValidatorRelayTests {
    private static let wallet = Wallet(1)
    /// Two of them make a piece.
    private static let transactions = (0..<8).map {
        wallet.transfer($0, gas: 3_000_000, data: [UInt8](repeating: 7, count: 60_000))
    }
    private static let block = makeBlock(1, transactions)
    private let bytes = [1, 2] + block.rlp + [3]
    private let id: TopicMessageID
    private let proposal: OutlinedMessage
    private var relay = Relay()

    init() throws {
        id = Topics2Capability.messageID(bytes, topic)
        proposal = try #require(OutlinedMessage(bytes, carrying: Self.block))
    }

    /// An upload limit has a reserve for responses.
    @Test mutating func outlinesAndTransactionsAreSentAsResponses() {
        relay.run { [bytes] in $0.send(bytes, carrying: Self.block, &$1) }
        for request in [.getOutline, .getTransactions(TransactionIndices([0]))] as [BFTMessage.Body] {
            relay.receive(request, about: id, from: 1)
        }
        #expect(relay.announcedTo == [1, 2, 3] && relay.responseIDs == [2, 4])
    }

    @Test mutating func onlyMissingTransactionsAreFetchedAndOnlyValidMessagesAnnounced() {
        for transaction in Self.transactions[..<5] { #expect(relay.pool.attempt(Self.wallet, transaction) == nil) }
        for peer in [1, 2] as [UInt64] { relay.receive(.have, about: id, from: peer) }
        #expect(relay.serve(proposal, as: 1) == [5, 6, 7])
        relay.wait(.seconds(5))
        #expect(relay.delivered == [bytes] && relay.sent.isEmpty)
        relay.run { [id] in $0.judge(id, .accept, &$1) }
        relay.call(.joined(makePeer(4), index: 0))
        #expect(relay.announcedTo == [2, 3, 4] && relay.published.isEmpty)
        relay.receiveOnTopic(bytes)
        #expect(relay.delivered.count == 1 && relay.verdicts == [.ignore])
    }

    @Test mutating func aSecondAnnouncerSuppliesOtherPiecesAndThenThoseOfAStalledOne() {
        for peer in [1, 2] as [UInt64] { relay.receive(.have, about: id, from: peer) }
        relay.serve(proposal, as: 1, limit: 1)
        relay.wait(.milliseconds(600))
        #expect(relay.serve(proposal, as: 2) == [0, 1, 2, 3, 4, 5])
        relay.wait(.milliseconds(2100))
        #expect(relay.serve(proposal, as: 2) == [6, 7])
        relay.serve(proposal, as: 1)
        #expect(relay.delivered == [bytes] && relay.offenders.isEmpty)
    }

    @Test(arguments: [false, true]) mutating func aFalseResponseCostsOnlyItsSender(inOutline: Bool) throws {
        let forged =
            inOutline
            ? OutlinedMessage(bytes + [4], carrying: Self.block)
            : OutlinedMessage(outline: proposal.outline, transactions: Self.transactions.reversed())
        for peer in [1, 2] as [UInt64] { relay.receive(.have, about: id, from: peer) }
        relay.serve(try #require(forged), as: 1)
        relay.wait(.milliseconds(100))
        relay.serve(proposal, as: 2)
        #expect(relay.delivered == [bytes] && relay.offenders == [1])
    }

    @Test(arguments: [1, 30]) mutating func anEarlyMessageIsForwardedOnceTheChainHasCaughtUp(seconds: Int) {
        let id = relay.receiveOnTopic([9])
        relay.host.capability.postpone(id)
        relay.wait(.seconds(seconds))
        relay.run { $0.chainChanged(head: Hash32(), finalized: 0, &$1) }
        relay.run { $0.judge(id, .accept, &$1) }
        #expect(relay.delivered == [[9], [9]])
        #expect(relay.verdicts == [seconds == 1 ? .accept : .ignore])
        #expect(relay.announcedTo == (seconds == 1 ? [] : [2, 3]))
    }

    @Test mutating func aProposalForAFinalizedHeightIsNotDownloaded() {
        relay.receive(.have, about: id, from: 1)
        relay.run { $0.chainChanged(head: Hash32(), finalized: 1, &$1) }
        #expect(relay.serve(proposal, as: 1).isEmpty && relay.host.deadline == nil)
    }

    @Test mutating func aFloodOfEarlyMessagesDisplacesOnlyItself() {
        let (honest, flooder) = (makePeer(1), makePeer(2))
        for number in 0...UInt64(1600) {
            let id = relay.receiveOnTopic(number.rlp, from: number == 0 ? honest : flooder)
            relay.host.capability.postpone(id)
        }
        relay.delivered = []
        relay.run { $0.chainChanged(head: Hash32(), finalized: 0, &$1) }
        #expect(relay.delivered.count == 1 + 1536 && relay.delivered.first == UInt64(0).rlp)
    }

    @Test mutating func onlySmallMessagesArePublishedOnTheTopic() {
        relay.run { [bytes] in $0.send(bytes, carrying: Self.block, &$1) }
        relay.run { $0.send([1], carrying: nil, &$1) }
        #expect(relay.published == [[1]] && relay.announcedTo == [1, 2, 3])
    }

    @Test mutating func sendingAndServingHaveLimits() {
        relay.run { $0.send([UInt8](repeating: 0, count: 1 << 20 + 1), carrying: nil, &$1) }
        #expect(relay.refusals.first?.hasPrefix("can't send 1048577 bytes") == true && relay.sent.isEmpty)
        relay.run { [bytes] in $0.send(bytes, carrying: Self.block, &$1) }
        relay.sent = []
        for range in [8..<9, 0..<8, 0..<8, 0..<8, 0..<8] {
            relay.receive(.getTransactions(TransactionIndices(range)), about: id, from: 1)
        }
        #expect(relay.sent.map { $0.message.body == .gone } == [true, false, false, false, true])
    }

    @Test func aDiscardedMessageIsFetchedFromTheNextAnnouncer() {
        var relay = Relay()
        relay.receive(.have, about: id, from: 1)
        relay.serve(proposal, as: 1)
        relay.receive(.have, about: id, from: 2)
        relay.run { $0.discard(id, &$1) }
        relay.wait(.seconds(1))
        relay.serve(proposal, as: 2)
        #expect(relay.delivered.count == 2 && relay.offenders.isEmpty)
    }
}
