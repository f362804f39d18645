import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTestChains
import Testing

@testable import StarlingSync

/// State sync from peers that serve access lists but no trie nodes (snap/2), while reorgs abandon the pivots.
@Suite("Healing with access lists, across reorgs")
struct PivotReorgTests {
    /// The peers' chain, and a node that has its headers.
    private struct Fixture {
        private let source: ListedStore
        private(set) var branch: ListedBranch
        var network: StateNetwork

        init(seed: UInt64, blocks: Int) throws {
            source = try ListedStore()
            branch = try ListedBranch(seed: seed)
            network = StateNetwork(seed: seed, server: source.chain, version: 2)
            try grow(blocks)
        }

        /// Returns an unfinished sync whose pivot is ten blocks above `fork`.
        static func begun(seed: UInt64) throws -> (Fixture, fork: ListedBranch) {
            var fixture = try Fixture(seed: seed, blocks: 40)
            let fork = fixture.branch
            try fixture.grow(10)
            try fixture.follow()
            try fixture.run(steps: 20)
            #expect(fixture.network.finished == nil && fixture.network.stored.accounts > 0)
            return (fixture, fork)
        }

        mutating func grow(_ count: Int) throws {
            try source.add(try branch.grow(count))
            #expect(source.advance().end == .atHead)
        }

        /// Reorganizes the chain to a longer branch.
        mutating func move(to other: ListedBranch, seed: UInt64) throws {
            let count = branch.head.number - other.head.number
            branch = other.other(seed: seed)
            try grow(Int(count) + 1)
            #expect(try source.chain.head()?.hash == branch.head.hash)
        }

        /// Moves the pivot to the newest block.
        mutating func follow(keepsState: Bool = false) throws {
            let block = BlockID(number: branch.head.number, hash: branch.head.hash)
            try network.follow(StatePivot(block: block, root: branch.head.stateRoot), keepsState: keepsState)
        }

        /// Runs this many steps, or until the state is complete.
        mutating func run(steps: Int) throws {
            for _ in 0..<steps where network.finished == nil { #expect(try network.step()) }
        }

        /// Completes the newest block's state, and checks that the download never started over.
        mutating func finish(location: SourceLocation = #_sourceLocation) throws {
            // The download may have completed at an earlier pivot. Then heal from that state.
            while try network.finish(location: location).hash != branch.head.hash {
                network.finished = nil
                try follow(keepsState: true)
            }
            #expect(network.restarts.isEmpty, sourceLocation: location)
            #expect(network.offences.isEmpty, sourceLocation: location)
            let chain = network.chain
            #expect(try chain.stateHead()?.block.hash == branch.head.hash, sourceLocation: location)
            #expect(try chain.verifyState() != nil && chain.missingParts().isEmpty, sourceLocation: location)
        }
    }

    @Test("refetches the entries that an abandoned branch has changed", arguments: 1...4 as ClosedRange<UInt64>)
    func abandonedPivot(seed: UInt64) throws {
        var (fixture, fork) = try Fixture.begun(seed: seed)
        try fixture.move(to: fork, seed: seed + 100)
        try fixture.follow()
        try fixture.finish()
    }

    @Test("completes despite repeated reorgs and crashes", arguments: 1...4 as ClosedRange<UInt64>)
    func manyBranches(seed: UInt64) throws {
        var fixture = try Fixture(seed: seed, blocks: 40)
        var random = NodeRandom(seed: seed)
        try fixture.follow()
        for round in 1...12 as ClosedRange<UInt64> where fixture.network.finished == nil {
            try fixture.run(steps: Int.random(in: 1...12, using: &random))
            guard fixture.network.finished == nil else { break }
            if Int.random(in: 0..<4, using: &random) == 0 { fixture.network.restart() }
            let fork = fixture.branch
            try fixture.grow(Int.random(in: 1...6, using: &random))
            if Bool.random(using: &random) {
                try fixture.follow()
                try fixture.run(steps: Int.random(in: 1...12, using: &random))
                guard fixture.network.finished == nil else { break }
                try fixture.move(to: fork, seed: seed * 100 + round)
            }
            try fixture.follow()
        }
        try fixture.finish()
    }

    @Test("heals a complete state whose block a reorg abandons, without downloading ranges again")
    func wholeState() throws {
        var fixture = try Fixture(seed: 1, blocks: 60)
        let fork = fixture.branch
        try fixture.grow(3)
        try fixture.follow()
        try fixture.finish()
        let stored = fixture.network.stored
        fixture.network.finished = nil
        try fixture.move(to: fork, seed: 2)
        try fixture.follow(keepsState: true)
        try fixture.finish()
        #expect(fixture.network.stored == stored)
    }

    @Test("the old state stays readable during healing in several steps, even after a restart")
    func oldStateDuringHealing() throws {
        var fixture = try Fixture(seed: 3, blocks: 30)
        try fixture.follow()
        try fixture.finish()
        let (old, chain) = (fixture.branch.head.hash, fixture.network.chain)
        func accounts() throws -> [Hash32: [UInt8]] {
            var all: [Hash32: [UInt8]] = [:]
            try chain.state(after: old).forEachAccount { all.updateValue($1, forKey: $0) == nil }
            return all
        }
        let before = try accounts()
        fixture.network.finished = nil
        try fixture.grow(260)
        try fixture.follow(keepsState: true)
        var heads: Set<Hash32> = [old]
        while let head = try chain.stateHead()?.block.hash, head != fixture.branch.head.hash {
            if heads.insert(head).inserted {
                #expect(try accounts() == before)
                fixture.network.restart()
                try fixture.follow(keepsState: true)
            }
            try #require(try fixture.network.step())
        }
        #expect(heads.count == 3)
        try fixture.finish()
        #expect(try StateReader(after: old, in: chain.store) == nil)
    }

    @Test("applies the lists of many blocks in several steps")
    func manyBlocks() throws {
        var fixture = try Fixture(seed: 3, blocks: 30)
        try fixture.follow()
        try fixture.run(steps: 20)
        #expect(fixture.network.finished == nil)
        try fixture.grow(140)
        try fixture.follow()
        try fixture.finish()
    }

    @Test("starts over after a day if no peer has the lists of the abandoned branch")
    func unknownBranch() throws {
        var (fixture, fork) = try Fixture.begun(seed: 1)
        fixture.network.haveLists = false
        try fixture.move(to: fork, seed: 2)
        try fixture.follow()
        let start = fixture.network.now
        #expect(try fixture.network.finish().hash == fixture.branch.head.hash)
        #expect(fixture.network.now - start > .seconds(24 * 3_600))
        #expect(fixture.network.restarts == ["no peer has the access list of block 50"])
        #expect(try fixture.network.chain.verifyState() != nil)
    }

    @Test func aPeerThatAlsoOffersTrieNodesIsReconnectedWithoutSnap2() throws {
        var (fixture, fork) = try Fixture.begun(seed: 1)
        fixture.network.haveLists = false
        fixture.network.peers[1].traits.offered = [CapabilityName("snap", version: 1), SnapSessions.name]
        fixture.network.downloader.peerJoined(fixture.network.peers[1], now: fixture.network.now)
        try fixture.move(to: fork, seed: 2)
        try fixture.follow()
        for _ in 0..<5_000 where !fixture.network.downloader.needsTrieNodes { try fixture.run(steps: 1) }
        let now = fixture.network.now
        var downloads = Downloads.idle
        downloads.state = fixture.network.downloader.downloader
        downloads.scheduler = fixture.network.downloader.scheduler
        #expect(downloads.withheldCapability(now: now) == nil)
        #expect(downloads.nextDowngrade(now: now) == fixture.network.peers[1])
        #expect(downloads.nextDowngrade(now: now + .seconds(1)) == nil)
        #expect(downloads.withheldCapability(now: now + .seconds(60)) == SnapSessions.name)
        #expect(downloads.withheldCapability(now: now + .seconds(600)) == nil)
    }
}
