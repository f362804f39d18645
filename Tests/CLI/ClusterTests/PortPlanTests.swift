import Foundation
import StarlingEthRuntime
import StarlingTestIO
import Testing

@testable import StarlingCluster

@Suite("The ports of a cluster")
struct PortPlanTests {
    static func plan(
        _ nodes: Int, base: Int? = nil, rpcBase: Int? = nil, torrentBase: Int? = nil, kept: PortPlan? = nil,
        taken: Set<UInt16> = [], hasStandard: Bool = false, range: Range<Int> = 10_000..<10_100
    ) throws -> PortPlan {
        var random = SystemRandomNumberGenerator()
        return try PortPlan(
            nodes: nodes, base: base, rpcBase: rpcBase, torrentBase: torrentBase, kept: kept, hasStandard: hasStandard,
            range: range,
            random: &random
        ) { taken.contains($0) ? .inUse : nil }
    }

    @Test func nodesFollowTheFirst() throws {
        let plan = try Self.plan(3, base: 30303, rpcBase: 8545)
        #expect(plan.p2p == [30303, 30304, 30305])
        #expect(plan.rpc == [8545, 8546, 8547])
        #expect(try Self.plan(4, base: 65532).p2p.last == 65535)
    }

    /// A port that would wrap, from either side.
    @Test(arguments: [(65533, nil), (nil, 65533), (65535, 8545)] as [(Int?, Int?)])
    func portsThatWrapAreRefused(_ base: Int?, _ rpcBase: Int?) {
        #expect { try Self.plan(4, base: base, rpcBase: rpcBase) } throws: { error in
            "\(error)".contains("65532 or less")
                && "\(error)".contains(base == nil ? "--http.port 65533" : "--port 6553")
        }
    }

    @Test(arguments: [0, nil] as [Int?])
    func zeroAndNoneAreFreePorts(_ base: Int?) throws {
        for _ in 0..<20 {
            let taken: Set<UInt16> = [10_010, 10_050]
            let plan = try Self.plan(5, base: base, rpcBase: base, taken: taken)
            let all = plan.p2p + plan.rpc
            #expect(Set(all).count == 10)
            #expect(Set(all).isDisjoint(with: taken) && all.allSatisfy { (10_000..<10_100).contains(Int($0)) })
        }
    }

    /// Wallets look for JSON-RPC at 8545.
    @Test func theStandardPortsAreTakenIfTheFirstIsFree() throws {
        #expect(try Self.plan(3, hasStandard: true).rpc == [8545, 8546, 8547])
        #expect(try Self.plan(3, taken: [8546], hasStandard: true).rpc == [8545, 8547, 8548])
        #expect(try Self.plan(3, base: 8544, hasStandard: true).rpc.allSatisfy { $0 >= 10_000 })
        #expect(try Self.plan(3, rpcBase: 0, hasStandard: true).rpc.allSatisfy { $0 >= 10_000 })
        #expect(try Self.plan(3, taken: [8545], hasStandard: true).rpc.allSatisfy { $0 >= 10_000 })
        #expect(try Self.plan(3, rpcBase: 9000, hasStandard: true).rpc == [9000, 9001, 9002])
    }

    /// A kept cluster leaves the standard ports only if another program has one, and only if nobody has asked for them.
    @Test func standardPortsGiveWay() throws {
        let kept = try Self.plan(3, hasStandard: true)
        #expect(try Self.plan(3, kept: kept, hasStandard: true) == kept)
        for (taken, hasStandard) in [([8546], true), ([], false)] as [(Set<UInt16>, Bool)] {
            let moved = try Self.plan(3, kept: kept, taken: taken, hasStandard: hasStandard)
            #expect(moved.p2p == kept.p2p && moved.rpc != kept.rpc)
            #expect(try Self.plan(3, kept: moved, taken: taken, hasStandard: hasStandard) == moved)
        }
        #expect(throws: ClusterError.self) {
            try Self.plan(3, rpcBase: 8545, kept: kept, taken: [8546], hasStandard: true)
        }
        let named = try Self.plan(3, rpcBase: 8545, hasStandard: true)
        #expect(throws: ClusterError.self) { try Self.plan(3, kept: named, taken: [8546], hasStandard: true) }
    }

    @Test func oneClusterHasTheStandardPorts() {
        let temporary = TemporaryDirectory()
        let file = temporary.path("lock")
        var first = StandardPorts(lockFile: file)
        #expect(first != nil && StandardPorts(lockFile: file) == nil)
        first = nil
        #expect(StandardPorts(lockFile: file) != nil)
    }

    @Test func freePortsKeepOutOfTheWayOfGivenOnes() throws {
        for _ in 0..<20 {
            let plan = try Self.plan(4, base: 10_002, range: 10_000..<10_012)
            #expect(Set(plan.rpc).isDisjoint(with: plan.p2p))
        }
    }

    @Test func keptPortsAreKeptUnlessOthersAreGiven() throws {
        let kept = try Self.plan(3)
        #expect(try Self.plan(3, kept: kept) == kept)
        #expect(try Self.plan(3, base: 0, rpcBase: 0, kept: kept) == kept)
        let moved = try Self.plan(3, base: 30303, kept: kept)
        #expect(moved.p2p == [30303, 30304, 30305])
        #expect(moved.rpc == kept.rpc)
    }

    @Test func aPortInUseIsNamedWithItsNode() throws {
        #expect { try Self.plan(4, base: 10_000, taken: [10_002]) } throws: { error in
            ["port 10002", "node3", "in use", "--port"].allSatisfy("\(error)".contains)
        }
        let kept = try Self.plan(3)
        #expect { try Self.plan(3, kept: kept, taken: [kept.rpc[1]]) } throws: { error in
            ["port \(kept.rpc[1])", "node2", "--http.port"].allSatisfy("\(error)".contains)
        }
    }

    @Test func bothSidesCannotHaveOnePort() {
        #expect { try Self.plan(4, base: 10_000, rpcBase: 10_003) } throws: { "\($0)".contains("port 10003") }
    }

    @Test func bitTorrentHasPortsOnlyIfItIsUsed() throws {
        let kept = try Self.plan(3, torrentBase: 0)
        #expect(try Set(kept.p2p + kept.rpc + #require(kept.torrent)).count == 9)
        #expect(try Self.plan(3, torrentBase: 0, kept: kept) == kept)
        #expect(try Self.plan(3, torrentBase: 7000, kept: kept).torrent == [7000, 7001, 7002])
        #expect(try Self.plan(3, kept: kept).torrent == nil)
        #expect { try Self.plan(4, rpcBase: 10_000, torrentBase: 10_003) } throws: {
            "\($0)".contains("--http.port and --torrent.port: port 10003")
        }
    }

    @Test func noFreePortsIsAnError() {
        #expect { try Self.plan(60) } throws: { "\($0)".contains("no 60 consecutive free ports") }
    }
}
