import StarlingVirtualNetwork
import Testing

@testable import StarlingCluster

@Suite("Who is connected with whom")
struct TopologyTests {
    static let forms: [NetworkShape] = [.full, .ring, .line, .star, .random(2), .random(3), .random(8)]

    @Test func formsAreReadAndWritten() {
        for form in Self.forms + [.discovery] { #expect(NetworkShape(form.description) == form) }
        for text in ["", "tree", "random", "random-", "random-0", "random--1", "random-x", "Ring"] {
            #expect(NetworkShape(text) == nil, "\(text)")
        }
    }

    @Test(arguments: forms, [9, 10, 50])
    func graphsAreConnectedAndMutual(_ form: NetworkShape, _ nodes: Int) throws {
        let graph = try #require(try form.neighbours(nodes: nodes, seed: 7))
        for (node, neighbours) in graph.enumerated() {
            #expect(!neighbours.contains(node))
            #expect(Set(neighbours).count == neighbours.count)
            for other in neighbours { #expect(graph[other].contains(node)) }
        }
        var reached: Set<Int> = [0]
        var open = [0]
        while let node = open.popLast() {
            for other in graph[node] where reached.insert(other).inserted { open.append(other) }
        }
        #expect(reached.count == nodes)
    }

    @Test func degrees() throws {
        #expect(try NetworkShape.full.neighbours(nodes: 6, seed: 1)?.map(\.count) == Array(repeating: 5, count: 6))
        #expect(try NetworkShape.ring.neighbours(nodes: 6, seed: 1)?.first == [1, 5])
        #expect(try NetworkShape.ring.neighbours(nodes: 2, seed: 1) == [[1], [0]])
        #expect(try NetworkShape.ring.neighbours(nodes: 1, seed: 1) == [[]])
        #expect(try NetworkShape.discovery.neighbours(nodes: 6, seed: 1) == nil)
        for seed in UInt64(1)...20 {
            let degrees = try #require(try NetworkShape.random(8).neighbours(nodes: 50, seed: seed)).map(\.count)
            #expect(degrees.allSatisfy { (8...9).contains($0) }, "seed \(seed): \(degrees)")
        }
    }

    @Test func theSeedDecides() throws {
        let one = try NetworkShape.random(3).neighbours(nodes: 20, seed: 1)
        #expect(try NetworkShape.random(3).neighbours(nodes: 20, seed: 1) == one)
        #expect(try NetworkShape.random(3).neighbours(nodes: 20, seed: 2) != one)
    }

    @Test func impossibleOnesAreRefused() {
        #expect { try NetworkShape.random(8).neighbours(nodes: 8, seed: 1) } throws: { "\($0)".contains("use 9 nodes") }
        #expect { try NetworkShape.random(1).neighbours(nodes: 8, seed: 1) } throws: { "\($0)".contains("random-2") }
    }

    @Test func noNodeIsTheBootnodeOfAll() {
        let known = (1..<1_000).map { NetworkShape.bootnodes(of: $0, among: 1_000) }
        // Each knows an earlier one, so all are one network.
        #expect(known.enumerated().allSatisfy { !$1.isEmpty && $1.upperBound <= $0 + 1 })
        #expect(Dictionary(grouping: known.joined(), by: \.self).values.allSatisfy { $0.count <= 20 })
        #expect(NetworkShape.bootnodes(of: 0, among: 1).isEmpty)
    }
}
