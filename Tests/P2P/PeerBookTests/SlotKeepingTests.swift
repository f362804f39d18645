import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

/// Hours of operation with full slots, while new nodes keep connecting.
@Suite("Useful peers stay, idle ones rotate")
struct SlotKeepingTests {
    /// Each minute, runs `work` and accepts a new node.
    private func run(
        _ rounds: inout Rounds, minutes: Int, _ work: (inout Rounds) -> Void
    ) {
        for minute in 0..<minutes {
            rounds.now = rounds.now + .seconds(60)
            work(&rounds)
            rounds.book.deadlineReached(now: rounds.now)
            rounds.collect()
            // An ordinary newcomer, from a new subnet.
            _ = rounds.accept(Node(1_000 + UInt64(minute), ip: "35.\(minute / 200).\(minute % 200).1"))
        }
    }

    private func isConnected(_ rounds: Rounds, _ peer: ConnectionID) -> Bool {
        rounds.book.reputations(now: rounds.now)[peer] != nil
    }

    @Test("peers that deliver transactions, blocks or fast responses are still connected after three hours")
    func usefulPeers() {
        var rounds = Rounds()
        let peers = rounds.fill(33)
        #expect(rounds.book.inboundCount == 34 - 1)
        let (worker, messenger, helper) = (peers[3], peers[11], peers[20])
        run(&rounds, minutes: 180) { rounds in
            for peer in peers {
                // All peers gossip, so none is idle. That alone doesn't protect a slot.
                rounds.book.credit(.firstTransaction, to: peer, now: rounds.now)
            }
            for _ in 0..<5 { rounds.book.credit(.includedTransaction, to: worker, now: rounds.now) }
            rounds.book.credit(.firstBlock, to: messenger, now: rounds.now)
            for _ in 0..<3 {
                rounds.book.credit(.usefulResponse, to: helper, latency: .milliseconds(20), now: rounds.now)
            }
        }
        for peer in [worker, messenger, helper] { #expect(isConnected(rounds, peer)) }
        let others = peers.filter { ![worker, messenger, helper].contains($0) && isConnected(rounds, $0) }
        #expect(others.count < 15, "\(others.count) of 30 are still there")
    }

    @Test("a flood of transactions that no block includes protects nobody")
    func flood() {
        var rounds = Rounds()
        let peers = rounds.fill(33)
        for _ in 0..<10_000 { rounds.book.credit(.firstTransaction, to: peers[0], now: rounds.now) }
        #expect(rounds.book.reputations(now: rounds.now)[peers[0]]?.isProtected == false)
    }

    @Test("each criterion protects one peer per subnet, however many identities it has")
    func oneSubnet() {
        var rounds = Rounds()
        let sybils = (1...9 as ClosedRange<UInt64>).map { rounds.accept(Node(300 + $0, ip: "36.1.1.\($0)")).connection }
        _ = rounds.fill(24)
        for _ in 0..<9 {
            for peer in sybils { rounds.book.credit(.includedTransaction, to: peer, now: rounds.now) }
        }
        let reputations = rounds.book.reputations(now: rounds.now)
        #expect(sybils.count { reputations[$0]?.isProtected == true } == 1)
    }

    @Test("a protected peer isn't evicted for a newcomer")
    func newcomers() {
        var rounds = Rounds(PeerLimits(maxPeers: 6))
        let peers = rounds.fill(4)
        rounds.book.credit(.includedTransaction, to: peers[2], now: rounds.now)
        rounds.now = rounds.now + .seconds(31)
        for number in UInt64(1)...40 {
            _ = rounds.accept(Node(400 + number, ip: "37.\(number).1.1"))
            rounds.now = rounds.now + .seconds(5)
        }
        #expect(isConnected(rounds, peers[2]) && !isConnected(rounds, peers[0]))
    }
}
