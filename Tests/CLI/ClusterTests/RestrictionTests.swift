import ArgumentParser
import Foundation
import Testing

@testable import StarlingCluster
@testable import StarlingCommandSupport
@testable import StarlingCommands
@testable import StarlingNodeCommands

@Suite("Restrictions of access stay in force")
struct RestrictionTests {
    private static func options(_ folder: String, _ nodeOptions: [String] = []) -> ClusterOptions {
        var options = ClusterOptions(executable: "/bin/true")
        options.datadir = folder
        options.nodes = 2
        options.nodeOptions = nodeOptions
        return options
    }

    private static func exported(_ options: ClusterOptions) throws -> [[String]] {
        let network = try ExportedNetwork(options, ExportOptions(engine: .compose, name: "net"))
        return network.nodes.map { node in
            network.arguments(
                of: node, place: { NodePlace(host: $0.name, genesis: "g", key: "k", signerKey: "s") }, literal: { $0 })
        }
    }

    @Test func aClusterKnowsEveryRestrictingOption() {
        let names = OptionTable(NodeCommand.self).options.filter(\.restricts).map { "--" + $0.name }
        #expect(Set(names).subtracting(ClusterOptions.ownOptions).isSubset(of: ClusterOptions.restrictingOptions))
    }

    @Test func resumingAndExportingKeepThem() throws {
        try ClusterLayoutTests.inFolder { folder in
            func run(_ nodeOptions: String...) throws -> [String] {
                try LocalCluster(Self.options(folder, nodeOptions)).options.nodeOptions
            }
            _ = try run("--http.api", "eth,net", "--rpc.readonly", "--cache=9")
            for _ in 0..<2 { #expect(try run() == ["--http.api=eth,net", "--rpc.readonly"]) }
            #expect(try run("--http.api=eth") == ["--rpc.readonly", "--http.api=eth"])
            #expect(try Self.exported(Self.options(folder))[1].suffix(2) == ["--http.api=eth", "--rpc.readonly"])
            _ = try run("--rpc.readonly=false")
            #expect(try run() == ["--http.api=eth", "--rpc.readonly=false"])
        }
    }

    @Test func anExportKeepsThoseOfOneNodeAndExposesNoControlMethods() throws {
        try ClusterLayoutTests.inFolder { folder in
            _ = try LocalCluster(Self.options(folder, ["--http.api=eth,admin"]))
            var record = try #require(try ClusterRecord(folder: folder))
            record[node: 1].options = ["--netrestrict", "10.0.0.0/8"]
            try record.write(to: folder)
            let lines = try Self.exported(Self.options(folder))
            #expect(lines.map { $0.contains("--netrestrict=10.0.0.0/8") } == [false, true])
            #expect(lines.allSatisfy { $0.contains("--rpc.readonly") })
        }
    }

    @Test(
        arguments: ["--allowlist=file", "--founders=0x" + String(repeating: "11", count: 20), "--stake-per-slot=1"],
        ["--lan", "--history-seed", "--torrent.port=1"])
    func protocolsWithoutAdmissionNeedAddressRanges(policy: String, service: String) throws {
        let error = try #require(#expect(throws: (any Error).self) { try NodeCommand.parse([policy, service]) })
        #expect(NodeCommand.message(for: error).contains("--netrestrict"))
        _ = try NodeCommand.parse([policy, service, "--netrestrict=10.0.0.0/8"])
    }
}
