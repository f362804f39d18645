import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingExecution
import StarlingFaults
import StarlingGenesis
import StarlingLab
import StarlingPrimitives
import StarlingRLP
import Testing

@testable import StarlingCluster
@testable import StarlingCommandSupport
@testable import StarlingCommands
@testable import StarlingLabCommands
@testable import StarlingNodeCommands

@Suite("The genesis and the options of a cluster")
struct ClusterGenesisTests {
    private static let contract: String = "0x00000000000000000000000000000000000000aa"
    private static let anvil: String = "f39fd6e51aad88f6f4ce6ab8827279cfffb92266"
    private static let phrase: String = Array(repeating: "abandon", count: 11).joined(separator: "\t") + "\tabout"
    private static let merged: String = #""terminalTotalDifficulty": 0"#

    private static func options(_ line: String, config: String? = nil) throws -> ClusterOptions {
        let words = TrailingOptions.replace(in: line.split(separator: " ").map(String.init))
        var options = try ClusterCommand.parse(words).clusterOptions()
        guard let config else { return options }
        let file = """
            {"config": {"chainId": 77, "cancunTime": 0, "pragueTime": 4000000000, \(config)}, "gasLimit": 9000000, "difficulty": 0,
             "mixHash": "\(Hash32.bftMixHash)",
             "extraData": "0x\(config.contains("qbft") ? Hex.encode(BFTExtraData(validators: [DevAccounts.address(0)]).rlp) : "")",
             "alloc": {"\(contract)": {"balance": 1, "code": "0x00"}, "\(anvil)": {"balance": 5}}}
            """
        options.recipe.template = try GenesisFile.parse(Array(file.utf8), file: "file").genesis
        return options
    }

    private static func layout(_ line: String, config: String? = nil) throws -> ClusterLayout {
        let layout = try options(line, config: config).layout()
        layout.folder.remove()
        return layout
    }

    private func account(_ hex: String, _ genesis: Genesis) -> GenesisAccount? {
        genesis.alloc.first { $0.address == Address(hex: hex) }?.account
    }

    @Test(arguments: ["", "--consensus clique", "--consensus qbft", "--consensus pow"])
    func aFileKeepsItsStateAndForks(_ consensus: String) throws {
        let layout = try Self.layout("\(consensus) --fund \(Self.contract)=2", config: Self.merged)
        let genesis = layout.network.genesis
        #expect(
            genesis.config.chainID == 77 && genesis.config.pragueTime == 4_000_000_000
                && genesis.config.osakaTime == nil)
        #expect(account(Self.contract, genesis) == GenesisAccount(balance: GenesisRecipe.ether &* 2, code: [0]))
        #expect(account(Self.anvil, genesis)?.balance == 5)
        #expect(layout.record.gasLimit == 9_000_000)
        #expect(try ConsensusChoice(layout.network, key: nil).isFollowing == consensus.isEmpty)
    }

    @Test func aFileKeepsItsConsensusSettingsButNotItsValidators() throws {
        let layout = try Self.layout("", config: #""qbft": {"blockperiodseconds": 7, "epochlength": 50}"#)
        let genesis = layout.network.genesis
        #expect(layout.record.blockTime == 7 && genesis.config.section("qbft")?["epochlength"] == 50)
        #expect(genesis.header(stateRoot: .zero).bft?.validators == layout.nodes.map(\.key.publicKey.address).sorted())
    }

    @Test func aScheduledForkImpliesEarlierForksAndSystemContracts() throws {
        let genesis = try Self.layout("--consensus pos --schedule-fork prague=30 --schedule-fork amsterdam=2m").network
            .genesis
        let prague = try #require(genesis.config.pragueTime)
        #expect(prague >= genesis.timestamp + 30)
        #expect(genesis.forkSummary(at: prague - 30) == "cancun, prague in 30 s, osaka in 120 s, amsterdam in 120 s")
        var withBPO = genesis
        (withBPO.config.bpo1Time, withBPO.config.amsterdamTime) = (prague + 90, nil)
        #expect(withBPO.forkSummary(at: prague + 90) == "osaka with bpo1")
        #expect(account(SystemContracts.builderExits.hex, genesis)?.code.isEmpty == false)
    }

    @Test func anvilsAccountsAreFundedButNotExported() throws {
        let genesis = try Self.layout("").network.genesis
        #expect(account(Self.anvil, genesis) != nil && genesis.alloc.contains(Genesis.create2Factory))
        let export = try ExportedNetwork(Self.options(""), ExportOptions(engine: .compose, name: "net"))
        #expect(!export.genesis.contains(Self.anvil))
        let own = try Self.layout("--accounts 1 --mnemonic \(Self.phrase)").mnemonicAccounts
        #expect(own.map(\.address) == [Address(hex: "9858effd232b4033e47d90003d41ec34ecaeda94")] && own[0].key == nil)
    }

    @Test func aStoredClusterKeepsItsGenesis() throws {
        try ClusterLayoutTests.inFolder { folder in
            let line = "--datadir \(folder) --chain-id 5 --schedule-fork osaka=1m"
            let genesis = try Self.options(line).layout().network.genesis
            for again in [line, "--datadir \(folder)"] {
                #expect(try Self.options(again).layout().network.genesis == genesis)
            }
            #expect { try Self.options(line + " --chain-id 6").layout() } throws: {
                "\($0)".contains("with --chain-id 5")
            }
            let export = try ExportedNetwork(
                Self.options("--datadir \(folder)"), ExportOptions(engine: .compose, name: "net"))
            #expect(export.genesis.contains(#""chainId": 5,"#) && !export.genesis.contains(Self.anvil))
        }
    }

    @Test(arguments: [
        ("--schedule-fork osaka=1m", merged, "config.osakaTime would precede config.pragueTime"),
        ("", #""ibft2": {"blockperiodseconds": 2}"#, "config.ibft2"),
        ("--schedule-fork bpo3=1m", nil, "config.blobSchedule.bpo3"), ("--schedule-fork osaka=0s", nil, "from 1s"),
        ("--fork osaka --schedule-fork prague=5s", nil, "already active"),
        ("--fork osaka --genesis g", nil, "--fork can't"),
        ("--consensus pos --fork berlin", nil, "needs London"), ("--fund me", nil, "ADDRESS=ETHER"),
        ("--addr 0.0.0.0", nil, "one private address"), ("-- --browser.port 65535", nil, "port 65536 of node2"),
    ])
    func conflictsAreNamed(_ line: String, _ config: String?, _ expected: String) {
        #expect { try Self.layout(line, config: config) } throws: { "\($0)".contains(expected) }
    }

    @Test func subcommandsRefuseOptionsThatTheyDoNotUse() throws {
        func parse(_ line: String) throws -> any ParsableCommand {
            try RootCommand.parse(["cluster"] + line.components(separatedBy: " "), environment: [:])
        }
        for line in [
            "assert agree --timeout 3", "--nodes=2 status", "stop 1 -- --metrics", "export --to compose --restart",
        ] {
            #expect { try parse(line) } throws: { "\($0)".contains("doesn't apply to 'cluster") }
        }
        #expect(try (parse("status --json --cluster a") as? ClusterCommand.Status)?.output.path == "-")
        #expect(try (parse("--json-file f info") as? ClusterCommand.Info)?.output.path == "f")
        #expect(try parse("--datadir status --nodes 2") is ClusterCommand)
        #expect(try (parse("up --nodes 2 -- --metrics") as? ClusterCommand.Up)?.parent.nodeOptions == ["--metrics"])
    }

    @Test func eachNodeHasItsOwnPorts() throws {
        let base = try FreePorts.find(4)[0]
        let line = "--nodes 2 -- --browser.port \(base) --metrics.port \(base + 2)"
        let layout = try Self.layout(line)
        let node = try NodeCommand.parse(Array(layout.arguments(of: layout.nodes[1], Self.options(line)).dropFirst()))
        #expect(node.transports.browserPort == base + 1 && node.metrics.port == base + 3)
    }

    @Test func aFaultStaysWithAnotherClientWhenANodeIsAdded() async throws {
        let options = try Self.options("--nodes 2")
        let layout = try options.layout()
        defer { layout.folder.remove() }
        var laboratory = Laboratory(layout, options)
        _ = try await laboratory.admit("besu")
        try laboratory.apply(.add(FaultOrder(.isolate, nodes: ["besu"])), at: Date())
        laboratory.adopt(try layout.changing(2, to: NodeSettings(), options))
        #expect(try laboratory.roster.select("besu") == [3])
        #expect(laboratory.reachability.isCut(0, 3) && !laboratory.reachability.isCut(0, 2))
        await laboratory.close(within: 0)
    }

    @Test func anExportHasItsOwnChainIDUnlessOneWasChosen() throws {
        func chainID(_ line: String, config: String? = nil) throws -> UInt64 {
            try ExportedNetwork(Self.options(line, config: config), ExportOptions(engine: .compose, name: "net"))
                .chainID
        }
        try ClusterLayoutTests.inFolder { folder in
            let layout = try Self.options("--datadir \(folder)").layout()
            #expect(layout.network.genesis.config.chainID == 13_370)
            #expect(try Set([13_370, chainID(""), chainID(""), chainID("--datadir \(folder)")]).count == 4)
        }
        #expect(try chainID("--chain-id 13370") == 13_370)
        #expect(try chainID("--consensus clique", config: Self.merged) == 77)
    }
}
