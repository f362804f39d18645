import StarlingFaults
import Testing

@Suite("Faults as people write them, and what they do")
struct DisruptionTests {
    static let roster = Roster(nodes: 4, signers: 3, regions: ["europe", "na-east", "europe", "na-east"])

    static func fault(
        _ kind: FaultOrder.Kind, _ nodes: String..., change: (inout FaultOrder) -> Void = { _ in }
    ) throws -> Disruption {
        var order = FaultOrder(kind, nodes: nodes)
        change(&order)
        return try order.resolved(roster).disruption
    }

    /// The links that aren't sound, each as the numbers of sender and receiver.
    static func broken(_ faults: Disruption...) -> [Int] {
        (0..<4).flatMap { from in
            (0..<4).filter { $0 != from && faults.link(from: from, to: $0) != .sound }.map { from * 10 + $0 + 11 }
        }
    }

    @Test func whichLinksSuffer() throws {
        #expect(Self.broken(try Self.fault(.partition, "1,2")) == [13, 14, 23, 24, 31, 32, 41, 42])
        #expect(Self.broken(try Self.fault(.partition, "1,2") { $0.isOneWay = true }) == [13, 14, 23, 24])
        #expect(Self.broken(try Self.fault(.partition, "1", "2", "3")) == [12, 13, 21, 23, 31, 32])
        #expect(Self.broken(try Self.fault(.isolate, "1", "2")) == [12, 13, 14, 21, 23, 24, 31, 32, 41, 42])
        #expect(Self.broken(try Self.fault(.link, "europe", "2") { $0.loss = "1%" }) == [12, 21, 23, 32])
        #expect(Self.broken(try Self.fault(.link, "4") { ($0.delay, $0.isOneWay) = ("1s", true) }) == [41, 42, 43])
        #expect(Self.broken(try Self.fault(.kill, "all")).isEmpty)
    }

    @Test(arguments: FaultOrder.Kind.allCases)
    func eachKindNamesItsEffect(kind: FaultOrder.Kind) throws {
        let fault = try Self.fault(kind, "1") {
            ($0.loss, $0.by) = (kind == .link ? "1%" : nil, kind == .skew ? "1s" : nil)
        }
        #expect("\(fault.effect)".prefix { $0 != "(" } == ([.kill, .restart].contains(kind) ? "crash" : kind.rawValue))
    }

    @Test func faultsOverlap() throws {
        let faults = [
            try Self.fault(.link, "1") { ($0.delay, $0.loss, $0.bandwidth) = ("250ms", "10%", "1mbit") },
            try Self.fault(.link, "2") { ($0.delay, $0.loss, $0.bandwidth) = ("0.5s", "5%", "2KiB/s") },
            try Self.fault(.kill, "1"), try Self.fault(.pause, "1,2"), try Self.fault(.skew, "2") { $0.by = "-1m" },
        ]
        #expect(faults.link(from: 0, to: 1) == LinkFault(delay: 0.75, loss: 0.1, bandwidth: 2048))
        #expect((0..<3).map { faults.fault(of: $0).life } == [.killed, .paused, .running])
        #expect(faults.fault(of: 1).skew == -60)
        #expect(faults[0].text(Self.roster) == "links of node1: delay 250 ms, loss 10 %, 125 kB/s")
    }

    @Test func everySetOfNodesIsReadAsItIsWritten() throws {
        var roster = Self.roster
        try roster.add("geth")
        for bits in 1..<32 {
            let nodes = Set((0..<5).filter { bits >> $0 & 1 == 1 })
            #expect(try roster.select(roster.text(nodes)) == nodes)
        }
        #expect(try roster.select("signers") == [0, 1, 2])
        #expect(try roster.select("validators") == [0, 1, 2])
        var changed = Roster(nodes: 5, signers: 1)
        changed.update(signers: [0], removed: [1, 4])
        #expect(throws: Misstatement("there is no node 'x'; use node1, node3 to node4, all, validators")) {
            try changed.select("x")
        }
        #expect(throws: Misstatement.self) { try FaultOrder(.kill, nodes: ["geth"]).resolved(roster) }
        for name in ["geth", "all", "node9", "a,b", ""] { #expect(throws: Misstatement.self) { try roster.add(name) } }
    }

    @Test(arguments: ["", "0", "5", "3-2", "1-", "-1", "1-2-3", "asia", "99999999999999999999"])
    func noSuchNode(_ text: String) { #expect(throws: Misstatement.self) { try Self.roster.select(text) } }

    @Test func nothingIsIgnoredOrGuessed() {
        let mistakes: [(String, () throws -> Disruption)] = [
            ("'delay' applies to link", { try Self.fault(.partition, "1") { $0.delay = "1s" } }),
            ("one side", { try Self.fault(.partition, "1,2", "2,3") }),
            ("other side", { try Self.fault(.partition, "all") }),
            ("name the nodes", { try Self.fault(.kill) }), ("needs a delay", { try Self.fault(.link, "1") }),
            ("delay '100'", { try Self.fault(.link, "1") { $0.delay = "100" } }),
            ("delay '-1s'", { try Self.fault(.link, "1") { $0.delay = "-1s" } }),
            ("loss '0.5'", { try Self.fault(.link, "1") { $0.loss = "0.5" } }),
            ("bandwidth '0bit'", { try Self.fault(.link, "1") { $0.bandwidth = "0bit" } }),
        ]
        for (words, mistake) in mistakes {
            let error = #expect(throws: Misstatement.self) { try mistake() }
            #expect(error?.description.contains(words) == true, "\(words)")
        }
    }
}
