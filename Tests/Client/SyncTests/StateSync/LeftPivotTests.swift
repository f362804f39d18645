import Chain
import Consensus
import DevP2P
import Primitives
import SansIO
import Storage
import Sync
import TestChains
import Testing

/// A state is fetched from peers that have access lists and no trie nodes (snap/2), while the chain leaves the blocks whose state was
/// asked for.
@Suite("State sync by access lists, across reorganizations")
struct LeftPivotTests {
    /// The peers' chain, and a node that has its headers.
    private struct Scene {
        private let source: ListedStore
        private(set) var branch: ListedBranch
        var network: StateNetwork

        init(seed: UInt64, blocks: Int) throws {
            source = try ListedStore()
            branch = try ListedBranch(seed: seed)
            network = StateNetwork(seed: seed, server: source.chain, version: 2)
            try grow(blocks)
        }

        /// A sync that is half done, of a block ten blocks above `fork`.
        static func begun(seed: UInt64) throws -> (Scene, fork: ListedBranch) {
            var scene = try Scene(seed: seed, blocks: 40)
            let fork = scene.branch
            try scene.grow(10)
            try scene.follow()
            try scene.run(steps: 20)
            #expect(scene.network.finished == nil && scene.network.stored.accounts > 0)
            return (scene, fork)
        }

        mutating func grow(_ count: Int) throws {
            try source.add(try branch.grow(count))
            #expect(source.advance().end == .atHead)
        }

        /// The chain moves to another branch, which is longer.
        mutating func move(to other: ListedBranch, seed: UInt64) throws {
            let count = branch.head.number - other.head.number
            branch = other.other(seed: seed)
            try grow(Int(count) + 1)
            #expect(try source.chain.head()?.hash == branch.head.hash)
        }

        /// The node wants the state of the newest block.
        mutating func follow(keepsState: Bool = false) throws {
            let block = BlockID(number: branch.head.number, hash: branch.head.hash)
            try network.follow(StatePivot(block: block, root: branch.head.stateRoot), keepsState: keepsState)
        }

        /// Carries out as many steps, or fewer if the state is here before.
        mutating func run(steps: Int) throws {
            for _ in 0..<steps where network.finished == nil { #expect(try network.step()) }
        }

        /// The state of the newest block comes, and nothing was fetched anew.
        mutating func finish(location: SourceLocation = #_sourceLocation) throws {
            // All may have come from an earlier one. Then that is the beginning.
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

    @Test("what a branch has changed that the chain has left is fetched again", arguments: 1...4 as ClosedRange<UInt64>)
    func leftPivot(seed: UInt64) throws {
        var (scene, fork) = try Scene.begun(seed: seed)
        try scene.move(to: fork, seed: seed + 100)
        try scene.follow()
        try scene.finish()
    }

    @Test("however often the chain goes another way, and the node is killed", arguments: 1...4 as ClosedRange<UInt64>)
    func manyBranches(seed: UInt64) throws {
        var scene = try Scene(seed: seed, blocks: 40)
        var random = NodeRandom(seed: seed)
        try scene.follow()
        for round in 1...12 as ClosedRange<UInt64> where scene.network.finished == nil {
            try scene.run(steps: Int.random(in: 1...12, using: &random))
            guard scene.network.finished == nil else { break }
            if Int.random(in: 0..<4, using: &random) == 0 { scene.network.restart() }
            let fork = scene.branch
            try scene.grow(Int.random(in: 1...6, using: &random))
            if Bool.random(using: &random) {
                try scene.follow()
                try scene.run(steps: Int.random(in: 1...12, using: &random))
                guard scene.network.finished == nil else { break }
                try scene.move(to: fork, seed: seed * 100 + round)
            }
            try scene.follow()
        }
        try scene.finish()
    }

    @Test("a whole state whose block leaves the chain is repaired too, and hardly anything is fetched")
    func wholeState() throws {
        var scene = try Scene(seed: 1, blocks: 60)
        let fork = scene.branch
        try scene.grow(3)
        try scene.follow()
        try scene.finish()
        let stored = scene.network.stored
        scene.network.finished = nil
        try scene.move(to: fork, seed: 2)
        try scene.follow(keepsState: true)
        try scene.finish()
        #expect(scene.network.stored == stored)
    }

    @Test("the old state stays readable during a repair of several steps, also after a restart")
    func oldStateDuringRepair() throws {
        var scene = try Scene(seed: 3, blocks: 30)
        try scene.follow()
        try scene.finish()
        let (old, chain) = (scene.branch.head.hash, scene.network.chain)
        func accounts() throws -> [Hash32: [UInt8]] {
            var all: [Hash32: [UInt8]] = [:]
            try chain.state(after: old).forEachAccount { all.updateValue($1, forKey: $0) == nil }
            return all
        }
        let before = try accounts()
        scene.network.finished = nil
        try scene.grow(260)
        try scene.follow(keepsState: true)
        var heads: Set<Hash32> = [old]
        while let head = try chain.stateHead()?.block.hash, head != scene.branch.head.hash {
            if heads.insert(head).inserted {
                #expect(try accounts() == before)
                scene.network.restart()
                try scene.follow(keepsState: true)
            }
            try #require(try scene.network.step())
        }
        #expect(heads.count == 3)
        try scene.finish()
        #expect(try StateReader(after: old, in: chain.store) == nil)
    }

    @Test("many blocks are followed in parts")
    func manyBlocks() throws {
        var scene = try Scene(seed: 3, blocks: 30)
        try scene.follow()
        try scene.run(steps: 20)
        #expect(scene.network.finished == nil)
        try scene.grow(140)
        try scene.follow()
        try scene.finish()
    }

    @Test("if no peer has the lists of the branch that was left, the state is kept for a day, and then fetched anew")
    func unknownBranch() throws {
        var (scene, fork) = try Scene.begun(seed: 1)
        scene.network.haveLists = false
        try scene.move(to: fork, seed: 2)
        try scene.follow()
        let start = scene.network.now
        #expect(try scene.network.finish().hash == scene.branch.head.hash)
        #expect(scene.network.now - start > .seconds(24 * 3_600))
        #expect(scene.network.restarts == ["no peer has the access list of block 50"])
        #expect(try scene.network.chain.verifyState() != nil)
    }
}
