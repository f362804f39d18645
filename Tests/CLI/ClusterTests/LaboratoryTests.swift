import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingFaults
import StarlingPeerBook
import Testing

@testable import StarlingCluster
@testable import StarlingCommandSupport
@testable import StarlingLab
@testable import StarlingLabCommands
@testable import StarlingNodeCommands
@testable import StarlingScenarios

@Suite("The laboratory of a cluster; Tests/Interop/tests/laboratory.py has its commands on processes")
struct LaboratoryTests {
    static let roster = Roster(nodes: 4, signers: 4)

    @Test func faultsAreReplacedByNameAndExpire() throws {
        var list = FaultList()
        let now = Date()
        var short = FaultOrder(.pause, nodes: ["3"], name: "kill1")
        short.lasts = "5s"
        for order in [FaultOrder(.kill, nodes: ["1"]), FaultOrder(.kill, nodes: ["2"]), short] {
            try list.apply(.add(order), Self.roster, at: now)
        }
        #expect(throws: Misstatement.self) { try list.apply(.clear("other"), Self.roster, at: now) }
        #expect(list.shown(Self.roster, at: now).map(\.text) == ["killed: node2", "paused: node3"])
        list.expire(at: now + 6)
        #expect(list.disruptions.map(\.name) == ["kill2"])
    }

    @Test func theFormOfDisruptoor() throws {
        let text = """
            {"partitions": [{"name": "a", "scope": ["el_p2p"], "symmetric": true,
                "groups": [{"node-index": [1, 2], "client-type": ["execution", "beacon"]}, {"id": "node3"}]}],
             "isolations": [{"name": "b", "target": {"node-index": 4}}],
             "shaping": [{"name": "c", "target": "all", "scope": ["include_control"], "delay": "40ms", "bandwidth": "8mbit"}]}
            """
        #expect(
            try DisruptoorState(Array(text.utf8), Self.roster).disruptions.map { $0.text(Self.roster) } == [
                "partition: node1-2 | node3", "partition: node4 | the others",
                "links from node1-4: delay 40 ms, 1000 kB/s",
            ])
        for (right, wrong) in [("isolations", "islands"), ("\"b\"", "\"a\""), ("\"id\"", "\"colour\""), ("40ms", "40")]
        {
            let document = Array(text.replacingOccurrences(of: right, with: wrong).utf8)
            #expect(throws: Misstatement.self) { try DisruptoorState(document, Self.roster) }
        }
    }

    @Test func aChargeOutlivesTheProcessThatMadeIt() throws {
        let folder = try ClusterFolder(datadir: nil)
        defer { folder.remove() }
        // The last one isn't of this cluster.
        for other in [1, 2, 4] {
            let receiver = try #require(FaultReceiver(place: "0/4", datadir: folder.path))
            let id = DevAccounts.nodeKey(other).publicKey.nodeID
            receiver.witness(.offence(id, .requestTimeout, score: 8), .standard)
            receiver.witness(.offence(id, .protocolBreach, score: 100), .standard)
        }
        #expect(FaultReceiver.cases(in: folder.path).map(\.of) == [1, 1, 2, 2])
    }

    @Test func eachNodeHasABitTorrentPortThatLinkFaultsReach() throws {
        var options = try ClusterCommand.parse(
            TrailingOptions.replace(in: [
                "--nodes", "2", "--", "--torrent.port", "0", "--dht.bootstrap", "10.0.0.5:6881",
            ])
        ).clusterOptions()
        let layout = try options.layout()
        defer { layout.folder.remove() }
        let ports = layout.nodes.compactMap(\.torrentPort)
        try #require(Set(ports).count == 2)
        let second = try NodeCommand.parse(Array(layout.arguments(of: layout.nodes[1], options).dropFirst())).torrent
        #expect(second.port == ports[1])
        #expect(second.bootstrap == "10.0.0.5:6881,127.0.0.1:\(ports[0]),127.0.0.1:\(ports[1])")

        var laboratory = Laboratory(layout, options)
        try laboratory.apply(.add(FaultOrder(.isolate, nodes: ["2"])), at: Date())
        #expect(laboratory.processFaults(of: 0).links[Int(ports[1])]?.outbound.isCut == true)

        options.isIPv6 = true
        #expect { try options.layout() } throws: { "\($0)".contains("can't use BitTorrent with --ipv6") }
    }

    @Test func whatOnlyTheSimulatorCanIsRefusedByName() throws {
        let text =
            "{ network: { nat_share: 0.1 }, faults: [{ kind: 'power', at: 1 }], limits: { bans: 1, reorg_blocks: 2 } }"
        let scenario = try ScenarioFile.parse(Array(text.utf8), file: "test")
        let error = #expect(throws: ClusterError.self) { try PlaybookRun(scenario, ClusterOptions(executable: "")) }
        #expect(error?.description.contains("has network.nat_share, the fault 'power',") == true)
    }
}
