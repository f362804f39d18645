import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

@Suite("State sync with peers that disconnect, are silent or send very little")
struct SlowStatePeerTests {
    /// The peer that doesn't send trie nodes.
    private final class Mark { var peer: Peer? }

    /// Syncs until healing has requested trie nodes from a peer that withholds them.
    private static func comparing(_ seed: UInt64) throws -> (StateSource, StateNetwork, silent: Peer) {
        let mark = Mark()
        var source = try StateSource(seed: seed)
        var network = StateNetwork(seed: seed, server: source.chain)
        network.tamper = { peer, message, _ in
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

    @Test("drops an earlier pivot's node requests when their peer disconnects", arguments: [1, 3])
    func leavesAfterMove(seed: UInt64) throws {
        var (source, network, silent) = try Self.comparing(seed)
        try source.grow()
        try network.follow(source.pivots[2])
        network.leave(silent)
        try source.check(try network.finish(), in: network.chain)
        #expect(network.offences.isEmpty, "\(network.offences)")
    }

    @Test(
        "no peer takes over an earlier pivot's node requests, which it would answer with other nodes", arguments: 1...4)
    func silentAfterMove(seed: UInt64) throws {
        let mark = Mark()
        var source = try StateSource(seed: seed)
        var network = StateNetwork(seed: seed, server: source.chain, peers: 1)
        network.tamper = { peer, message, _ in
            guard case .response(.trieNodes, _, _) = message, mark.peer == nil else { return message }
            mark.peer = peer
            return nil
        }
        try network.follow(source.pivots[0])
        for _ in 0..<20 { #expect(try network.step()) }
        try source.grow()
        try network.follow(source.pivots[1])
        // A step without events would advance the clock to the request's timeout.
        while !network.isAsked(for: .getTrieNodes) { try #require(try network.step() && network.finished == nil) }
        var newcomer = Peer.numbered(9)
        newcomer.version = 1
        try source.grow()
        try network.follow(source.pivots[2])
        network.downloader.peerJoined(newcomer, now: network.now)
        try source.check(try network.finish(), in: network.chain)
        #expect(mark.peer != nil && network.offences.isEmpty, "\(network.offences)")
    }

    @Test("drops an earlier pivot's node requests after a timeout or a response of the wrong kind")
    func lateAfterMove() throws {
        for isWrong in [false, true] {
            var (source, network, silent) = try Self.comparing(1)
            try source.grow()
            try network.follow(source.pivots[2])
            if isWrong {
                for id in 1...400 as ClosedRange<UInt64> {
                    network.downloader.received(.byteCodes, requestID: id, [0xc0], from: silent, now: network.now)
                }
            } else {
                network.now = network.now + .seconds(16)
                network.downloader.deadlineReached(now: network.now)
            }
            try source.check(try network.finish(), in: network.chain)
            #expect(!network.offences.values.joined().contains(.invalidResponse), "\(network.offences)")
        }
    }

    @Test("reassigns a silent peer's requests long before their timeout")
    func silentPeer() throws {
        let source = try StateSource(seed: 1)
        var network = StateNetwork(seed: 1, server: source.chain)
        let silent = network.peers[0].connection
        network.tamper = { peer, message, _ in peer.connection == silent ? nil : message }
        let start = network.now
        try network.follow(source.pivots[0])
        try source.check(try network.finish(), in: network.chain)
        #expect(network.now - start < .seconds(12), "\(network.now - start)")
        #expect(network.offences.isEmpty)
    }

    @Test("a peer that sends one account at a time gets no credit, and other peers are preferred")
    func undersizedResponses() throws {
        let source = try StateSource(seed: 1)
        var network = StateNetwork(seed: 1, server: source.chain)
        let trickling = network.peers[0].connection
        network.responseBytes[trickling] = 1
        try network.follow(source.pivots[0])
        try source.check(try network.finish(), in: network.chain)
        // It would take hundreds of requests.
        #expect((1...20).contains(network.asked[trickling] ?? 0), "\(network.asked)")
        let credit = network.credits.removeValue(forKey: trickling) ?? 0
        #expect(credit <= 2 && network.credits.count == 2, "\(credit), others \(network.credits)")
        #expect(network.offences.isEmpty)
    }

    @Test("uses peers with tiny responses if there are no better ones")
    func onlyUndersizedResponses() throws {
        let source = try StateSource(seed: 1, accounts: 40)
        var network = StateNetwork(seed: 1, server: source.chain, peers: 2)
        for peer in network.peers { network.responseBytes[peer.connection] = 1 }
        let start = network.now
        try network.follow(source.pivots[0])
        try source.check(try network.finish(), in: network.chain)
        #expect(network.now - start < .seconds(60))
    }
}
