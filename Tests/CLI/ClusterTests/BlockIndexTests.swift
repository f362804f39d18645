import Foundation
import Testing

@testable import StarlingCluster

/// A block's hash is its path from the genesis block `g`, with one letter per block.
@Suite("The fork tree of a cluster")
struct BlockIndexTests {
    private var index: BlockIndex = BlockIndex()
    private var requests: Int = 0

    /// Traces the heads of the nodes 1, 2 and so on. A branch is settled if it was seen by the time 0.
    private mutating func fork(_ heads: String..., at time: Double = 0) -> ForkTree? {
        for head in heads {
            while let hash = index.link(head, number: UInt64(head.count - 1)) {
                requests += 1
                index.insert(
                    hash, number: UInt64(hash.count - 1), parent: String(hash.dropLast()),
                    at: Date(timeIntervalSince1970: time))
            }
        }
        return index.fork(
            between: heads.enumerated().map { BlockIndex.Head(node: "\($0 + 1)", hash: $1) },
            settled: Date(timeIntervalSince1970: 0))
    }

    private func tree(_ hash: String, _ nodes: [String], _ branches: ForkTree...) -> ForkTree {
        ForkTree(number: UInt64(hash.count - 1), hash: hash, nodes: nodes, branches: branches)
    }

    @Test mutating func lagIsNoForkAndEachHeaderIsRequestedOnce() {
        let found = [fork(), fork("gaaa", "g", "gaaaa", "gaaa")]
        #expect(found == [nil, nil] && requests == 5)
    }

    @Test mutating func aSplitHasItsAncestorAndNodesUntilItHeals() {
        let split = fork("gabb", "gaccc", "gab", "g")
        #expect(split == tree("ga", ["4"], tree("gabb", ["1", "3"]), tree("gaccc", ["2"])))
        #expect(split?.description == "Chain forked after block 1: 1, 3 at block 3 (gabb); 2 at block 4 (gaccc)")
        let healed = fork("gaccc", "gacccc", "gaccc", "g")
        #expect(healed == nil && index.blocks(at: 2) == ["gab", "gac"])
    }

    @Test mutating func aBranchCanSplitAgain() {
        let found = fork("gaab", "gd", "gaacc", "ga")
        let upper = tree("gaa", ["4"], tree("gaab", ["1"]), tree("gaacc", ["3"]))
        #expect(found == tree("g", [], upper, tree("gd", ["2"])))
    }

    @Test mutating func aRaceIsNoBranch() {
        _ = fork("ga", "gb")
        let found = [fork("gax", "gay", at: 1), fork("gax", "gayy", "gb", at: 1)]
        #expect(found == [nil, tree("g", [], tree("gayy", ["1", "2"]), tree("gb", ["3"]))])
    }

    @Test mutating func aForkOutlivesItsAncestor() {
        index.depth = 3
        _ = fork("ga", "gb")
        let found = fork("gaaaaaa", "gbbbbb", "g")
        #expect(found == ForkTree(number: 2, hash: nil, branches: [tree("gaaaaaa", ["1"]), tree("gbbbbb", ["2"])]))
        #expect(index.blocks(at: 1).isEmpty)
    }

    @Test mutating func aHeadWithUnknownAncestorsIsNoBranch() {
        _ = fork("ga")
        index.insert("gaaa", number: 3, parent: "gaa", at: .distantPast)
        let missing = index.link("gaaa", number: 3)
        let heads = ["ga", "gaaa"].map { BlockIndex.Head(node: $0, hash: $0) }
        #expect(missing == "gaa" && index.fork(between: heads, settled: Date()) == nil)
    }
}
