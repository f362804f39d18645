import DevP2P
import EthWire
import Primitives
import SansIO
import Storage
import Testing

@testable import Sync

@Suite("A state from peers that leave, are silent, or hardly send anything")
struct SlowStatePeerTests {
    /// The peer that doesn't send trie nodes.
    private final class Mark { var peer: Peer? }

    /// Follows states until tries are compared, and a peer has been asked for nodes that it doesn't send.
    private static func comparing(_ seed: UInt64) throws -> (StateSource, StateNetwork, silent: Peer) {
        let mark = Mark()
        var source = try StateSource(seed: seed)
        var network = StateNetwork(seed: seed, server: source.chain)
        network.lie = { peer, message, _ in
            guard case .response(.trieNodes, _, _) = message else { return message }
            mark.peer = mark.peer ?? peer
            return mark.peer == peer ? nil : message
        }
        try network.follow(source.pivots[0])
        for _ in 0..<40 { #expect(try network.step()) }
        try source.grow()
        try network.follow(source.pivots[1])
        while mark.peer == nil, network.finished == nil { #expect(try network.step()) }
        return (source, network, try #require(mark.peer))
    }

    @Test("nodes of a state aren't asked for in another one when their peer leaves", arguments: [1, 3])
    func leavesAfterMove(seed: UInt64) throws {
        var (source, network, silent) = try Self.comparing(seed)
        try source.grow()
        try network.follow(source.pivots[2])
        network.leave(silent)
        try source.check(try network.finish(), in: network.chain)
        #expect(network.offences.isEmpty, "\(network.offences)")
    }

    @Test("nor when their peer is late, or answers another question")
    func lateAfterMove() throws {
        for isWrong in [false, true] {
            var (source, network, silent) = try Self.comparing(1)
            try source.grow()
            try network.follow(source.pivots[2])
            if isWrong {
                for id in 1...400 as ClosedRange<UInt64> {
                    network.machine.received(.byteCodes, requestID: id, [0xc0], from: silent, now: network.now)
                }
            } else {
                network.now = network.now + .seconds(16)
                network.machine.deadlineReached(now: network.now)
            }
            try source.check(try network.finish(), in: network.chain)
            #expect(!network.offences.values.joined().contains(.invalidResponse), "\(network.offences)")
        }
    }

    @Test("what a silent peer was asked for goes to others long before its time is over")
    func silentPeer() throws {
        let source = try StateSource(seed: 1)
        var network = StateNetwork(seed: 1, server: source.chain)
        let silent = network.peers[0].connection
        network.lie = { peer, message, _ in peer.connection == silent ? nil : message }
        let start = network.now
        try network.follow(source.pivots[0])
        try source.check(try network.finish(), in: network.chain)
        #expect(network.now - start < .seconds(12), "\(network.now - start)")
        #expect(network.offences.isEmpty)
    }

    @Test("a peer that sends one account at a time gets no credit for it, and others are asked in its place")
    func scantPeer() throws {
        let source = try StateSource(seed: 1)
        var network = StateNetwork(seed: 1, server: source.chain)
        let scant = network.peers[0].connection
        network.answerBytes[scant] = 1
        try network.follow(source.pivots[0])
        try source.check(try network.finish(), in: network.chain)
        // It would take hundreds of requests.
        #expect((1...20).contains(network.asked[scant] ?? 0), "\(network.asked)")
        let credit = network.credits.removeValue(forKey: scant) ?? 0
        #expect(credit <= 2 && network.credits.count == 2, "\(credit), others \(network.credits)")
        #expect(network.offences.isEmpty)
    }

    @Test("if nobody sends more, it is asked all the same")
    func onlyScantPeers() throws {
        let source = try StateSource(seed: 1, accounts: 40)
        var network = StateNetwork(seed: 1, server: source.chain, peers: 2)
        for peer in network.peers { network.answerBytes[peer.connection] = 1 }
        let start = network.now
        try network.follow(source.pivots[0])
        try source.check(try network.finish(), in: network.chain)
        #expect(network.now - start < .seconds(60))
    }
}
