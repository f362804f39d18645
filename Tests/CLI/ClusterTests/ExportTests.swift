import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestIO
import StarlingVirtualNetwork
import Testing

@testable import StarlingCluster
@testable import StarlingCommandSupport
@testable import StarlingCommands
@testable import StarlingNodeCommands

/// `./Tools/interop export` gives the files to the engines' checkers, and runs their command lines.
@Suite("A cluster's network for other engines")
struct ExportTests {
    static func network(
        _ engine: ExportOptions.Engine, _ change: (inout ClusterOptions, inout ExportOptions) -> Void = { _, _ in }
    ) throws -> ExportedNetwork {
        var (options, export) = (
            ClusterOptions(executable: "/usr/bin/starling"), ExportOptions(engine: engine, name: "net")
        )
        options.plugins = Program.plugins
        change(&options, &export)
        return try ExportedNetwork(options, export)
    }

    @Test(arguments: ["clique", "qbft"], [false, true])
    func publicKeysAreThereOnlyOnRequest(_ consensus: String, _ isWanted: Bool) throws {
        let network = try Self.network(.compose) { ($0.consensus, $1.hasTestKeys) = (consensus, isWanted) }
        let text = network.files.values.joined().lowercased()
        let signer = consensus == "qbft" ? DevAccounts.nodeKey(3) : DevAccounts.signerKey(3)
        for key in [signer, DevAccounts.key(9)] {
            #expect(text.contains(Hex.encode(key.publicKey.address.bytes)) == isWanted)
        }
        #expect(text.contains(Hex.encode(DevAccounts.nodeKey(0).bytes)) == isWanted)
        #expect(network.warnings.isEmpty != isWanted)
    }

    @Test(arguments: [
        ("clique", 4, 3), ("clique", 7, 4), ("qbft", 4, 3), ("qbft", 7, 5), ("qbft", 2, 2), ("pow", 7, 1),
    ])
    func theBudgetIsTheQuorum(_ consensus: String, _ signers: Int, _ quorum: Int) throws {
        let network = try Self.network(.kubernetes) { options, _ in
            (options.nodes, options.signers, options.consensus) = (8, signers, consensus)
        }
        #expect(network.files["network.yaml"]?.contains("minAvailable: \(quorum)\n") == true)
        #expect(network.warnings.isEmpty == (quorum < signers))
    }

    @Test(arguments: [(3, 1, 4), (5, 1, 5), (3, 5, 6)] as [(UInt64, UInt64, Int)])
    func theBudgetFollowsTheFaultBoundAndTheWeights(divisor: UInt64, lastWeight: UInt64, quorum: Int) {
        let plugin = ProgramConsensus<QuorumSealing>.self
        let accounts = (0..<6).map { DevAccounts.address($0) }.sorted()
        var genesis = Genesis.devnet()
        plugin.configure(&genesis, producers: accounts, period: 1)
        FaultBound(divisor: divisor).write(to: &genesis, title: plugin.title)
        GenesisValidators.setWeights([accounts[5]: lastWeight], in: &genesis, title: plugin.title)
        #expect(ExportedNetwork.quorum(of: plugin, in: genesis) == quorum)
    }

    @Test func aValidatorKeepsItsSignedHeightOutsideItsDataDirectory() throws {
        func text(_ engine: ExportOptions.Engine) throws -> String {
            try Self.network(engine) { _, _ in }.files.values.joined()
        }
        let option = "--miner.height-dir=/var/lib/starling-signing"
        #expect(
            try text(.compose).contains(option) && text(.compose).contains("node1-signing:/var/lib/starling-signing"))
        #expect(try text(.kubernetes).contains(option))
        #expect(try text(.kubernetes).contains(/mountPath: "?\/var\/lib\/starling-signing/))
        #expect(try text(.systemd).contains("--miner.height-dir=/var/lib/net-node1-signing"))
        #expect(try text(.systemd).contains("StateDirectory=net-node1 net-node1-signing\nStateDirectoryMode=0700\n"))
    }

    @Test(arguments: [NetworkShape.discovery, .ring])
    func aNodeTakesItsCommandLine(_ topology: NetworkShape) throws {
        let network = try Self.network(.compose) { options, _ in
            (options.shape, options.nodeOptions) = (topology, ["--verbosity", "1"])
        }
        let words = network.arguments(
            of: network.nodes[0], place: { NodePlace(host: $0.name, genesis: "g", key: "k", signerKey: "s") },
            literal: { $0 })
        let node = try #require(try RootCommand.parse(words, environment: [:]) as? NodeCommand)
        #expect(
            node.log.verbosity.level == 1 && node.sealing.key == "s" && node.peers.nodiscover == (topology == .ring))
        let known = (topology == .ring ? node.peers.staticnodes : node.peers.bootnodes) ?? ""
        #expect(known.matches(of: /@node(\d):30303/).map(\.1) == (topology == .ring ? ["2", "4"] : ["2", "3", "4"]))
    }

    @Test func onlyItsSentriesKnowAValidator() throws {
        let network = try Self.network(.compose) { options, _ in options.shape = .sentries }
        let lines = network.nodes.map { node in
            network.arguments(
                of: node, place: { NodePlace(host: $0.name, genesis: "g", key: "k", signerKey: "s") }, literal: { $0 })
        }
        for line in lines { #expect(try RootCommand.parse(line, environment: [:]) is NodeCommand) }
        #expect(lines[0].joined().matches(of: /@node(\d+):/).map(\.1) == ["5", "6"])
        #expect(lines[0].contains { $0.hasPrefix("--sentries=") } && !lines.joined().joined().contains("@node1:"))
        let option = "--private-peers=" + network.nodes[0].key.publicKey.hex
        #expect(lines.indices.filter { lines[$0].contains(option) } == [4, 5])
        for conflict in ["--maxpeers=20", "--lan"] {
            let error = try #require(
                #expect(throws: (any Error).self) { try RootCommand.parse(lines[0] + [conflict], environment: [:]) })
            #expect(RootCommand.message(for: error).hasPrefix(conflict.prefix { $0 != "=" } + " can't be used with"))
        }
    }

    @Test func textStaysText() throws {
        #expect(SystemdFormat.literal("a b\n$H%i\"") == #"a\x20b\x0a$$H%%i\x22"#)
        for (engine, file) in [(ExportOptions.Engine.compose, "compose.yaml"), (.kubernetes, "network.yaml")] {
            let network = try Self.network(engine) { options, _ in options.nodeOptions = ["$(A)\n- b: \u{85}"] }
            #expect(network.files[file]?.contains(#"- "$$(A)\n- b: \U00000085""#) == true)
        }
    }

    @Test func whatCannotRunIsRefused() {
        let changes: [(inout ClusterOptions, inout ExportOptions) -> Void] = [
            { $1.hosts = ["../x"] }, { $1.hosts = ["127.0.0.1", "10.0.0.1"] }, { $1.hosts = [] }, { $1.image = "a b" },
            { $1 = ExportOptions(engine: .systemd, name: "A/b") }, { options, _ in options.sidecars = ["chat/1/4"] },
            { options, _ in options.basePort = 8_544 },
        ]
        for change in changes { #expect(throws: ClusterError.self) { _ = try Self.network(.systemd, change) } }
    }

    @Test func aMachineGetsOnlyItsOwnKeysAndNothingIsReplaced() throws {
        let temporary = TemporaryDirectory()
        let folder = temporary.path("export")
        let network = try Self.network(.systemd) { ($0.signers, $1.hosts) = (2, ["a", "b"]) }
        try network.write(to: folder)
        #expect(throws: ClusterError.self) { try network.write(to: folder) }
        let keys = try FileManager.default.contentsOfDirectory(atPath: folder + "/hosts/b/keys")
        #expect(keys.sorted() == ["node2-nodekey", "node2-signerkey", "node4-nodekey"])
        for path in ["", "/hosts/b/keys/node2-nodekey", "/accounts/account1.key"] {
            var status = stat()
            #expect(stat(folder + path, &status) == 0 && status.st_mode & 0o077 == 0)
        }
    }
}
