import Foundation
import StarlingJSONRPC
import StarlingNodeRPC
import Testing

@testable import StarlingToolCommands

@Suite("The output of starling trace")
struct TraceOutputTests {
    private let names = ["a1": "node1", "b2": "node2", "c3": "node3"]

    private func line(
        at id: String, _ direction: JSON, _ peer: JSON, time: Double, hash: JSON = "0xaa", summary: JSON = "0xaa"
    ) -> TraceLine {
        TraceLine(
            node: names[id] ?? id, nodeID: id, time: time,
            json: [
                "direction": direction, "peer": peer, "capability": "eth/69", "message": "Transactions", "bytes": 120,
                "summary": summary, "transactions": [hash],
            ])
    }

    @Test func theFirstTransactionIsFollowedHopByHop() {
        var printer = TracePrinter(names: names, showsNodes: true, follow: "transaction", isJSON: false)
        let lines = [
            line(at: "a1", "out", "b2", time: 1000), line(at: "c3", "in", "a1", time: 1001, hash: "0xbb"),
            line(at: "b2", "in", "a1", time: 1002), line(at: "c3", "in", "b2", time: 1004.5),
        ].compactMap { printer.text(for: $0, width: 80) }
        #expect(lines.count == 3 && lines[0] == "00:00:01.000 node1 > node2 eth/69 Transactions      120B 0xaa")
        #expect(printer.route.hasSuffix("  node3     hop 2   +4.5 ms      from node2, eth/69 Transactions\n"))
    }

    @Test(arguments: [false, true]) func noControlCharacterIsPrinted(isJSON: Bool) throws {
        var printer = TracePrinter(names: [:], showsNodes: false, follow: "0xaa", isJSON: isJSON)
        let summary = JSON.string("\u{1b}[2J\n\u{9b}" + String(repeating: "x", count: 99))
        let text = printer.text(for: line(at: "a1", "in", "\u{7}", time: 0, summary: summary), width: 80)
        #expect(try #require(text).utf8.allSatisfy { (0x20..<0x7f).contains($0) })
        #expect(isJSON || text?.count == 80)
        #expect(!printer.route.contains("\u{7}"))
    }

    @Test func aStalledReaderLosesCountedLines() {
        let merger = TraceMerger()
        let batch = (0..<10_000).map { line(at: "a1", "in", "b2", time: Double($0)) }
        for _ in 1...10 { merger.add(batch, now: .now) }
        let lines = merger.takeAll()
        #expect(lines.count < 70_000)
        #expect(lines.reduce(0) { $0 + max(1, $1.lost) } == 100_000)
    }

    @Test func nodesAreMergedByTimeAndLossesAreShown() {
        let (merger, start) = (TraceMerger(), ContinuousClock.now)
        let batch: JSON = ["messages": [["timeMs": 20]], "lost": 7]
        merger.add(TraceLine.lines(of: batch, node: "node1", nodeID: "a1"), now: start)
        #expect(merger.takeSettled(now: start + .milliseconds(100)).isEmpty)
        merger.add([10, 30].map { line(at: "b2", "in", "a1", time: $0) }, now: start + .milliseconds(200))
        let settled = merger.takeSettled(now: start + .milliseconds(400))
        #expect(settled.map(\.time) == [10, 20, 20] && merger.takeAll().map(\.time) == [30])
        var printer = TracePrinter(names: names, showsNodes: true, follow: nil, isJSON: false)
        #expect(
            settled.last.flatMap { printer.text(for: $0, width: nil) }?.hasPrefix("node1 dropped 7 messages") == true)
    }
}
