import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingEthNode
import StarlingGenesis
import StarlingKeyValue
import StarlingPrimitives
import StarlingRocksStore
import StarlingStorage
import StarlingTestIO
import Testing

@testable import StarlingCommandSupport
@testable import StarlingCommands
@testable import StarlingNodeCommands

@Suite("The options of a node on a public network")
struct OperatorOptionsTests {
    private func node(_ line: String) throws -> NodeCommand {
        let words = ["node"] + line.split(separator: " ").map(String.init)
        return try #require(try RootCommand.parse(words, environment: [:]) as? NodeCommand)
    }

    private func withDirectory(_ body: (String) throws -> Void) throws {
        let directory = TemporaryDirectory()
        try body(directory.path)
    }

    @Test func theFlagsOfGoEthereumAreAcceptedOrNameTheirEquivalent() throws {
        let command = try node(
            "--hoodi --syncmode full --cache 512 --gcmode=archive --ws --ipcpath /run/a.ipc --authrpc.vhosts cl --miner.gasprice 7"
        )
        #expect(command.network.network == "hoodi" && command.following.givenSync == .full)
        #expect(command.history.states.length == .max && command.pool.priceLimit == 7)
        #expect(command.http.socketPath(in: "data") == "/run/a.ipc" && command.engine.virtualHosts == "cl")
        #expect(command.database.options(isPublic: true, isClusterMember: false).cacheBytes == 512 << 20)
        let error = try #require(throws: ValidationError.self) { try node("--log.json") }
        #expect(error.message.contains("--log-format"))
    }

    @Test func aCacheAboveTheSystemsMemoryIsLimitedWithAWarning() throws {
        let memory = Int(ProcessInfo.processInfo.physicalMemory)
        let database = try node("--cache \(memory >> 19)").database
        #expect(database.options(isPublic: true, isClusterMember: false).cacheBytes == memory)
        #expect(database.warning?.contains("exceeds the system's memory") == true)
        #expect(try node("--cache 64").database.warning == nil)
    }

    @Test func theRequestSizeHasADefaultAndARange() throws {
        #expect(
            try ["--hoodi", "--rpc.max-request-size 17"].map { try node($0).http.requestSize.mebibytes } == [5, 17])
        for size in [0, 65, Int.max] {
            #expect(throws: (any Error).self) { try node("--rpc.max-request-size \(size)") }
        }
    }

    @Test func theWebSocketAndDiscoveryFlagsAreHonouredOrRefused() throws {
        #expect(try node("--ws.api engine,eth").ports.contains(ChosenPort(option: "--ws.port", port: 8546)))
        #expect(try !node("--ws.port 8545").ports.contains { $0.option == "--ws.port" })
        #expect(try node("--discovery.v4=false --discovery.v5=true").peers.discovery == .v5)
        #expect(try node("--discovery.v5").peers.discovery == .both)
        #expect(try node("--discovery.v4=false --discovery.v5=false").peers.nodiscover)
        for line in [
            "--ws.port 8545 --ws.api admin", "--ws.api mev", "--discovery.v4=no", "--discovery v4 --discovery.v5",
        ] {
            #expect(throws: (any Error).self, "\(line)") { try node(line) }
        }
    }

    @Test func bitTorrentNeverBypassesARestrictionSilently() throws {
        #expect { try NodeCommand.parse(["--sentries", "enode", "--history-seed"]) } throws: {
            NodeCommand.message(for: $0).contains("BitTorrent can't be used with --sentries")
        }
    }

    @Test func aPublicNetworkHasItsOwnDirectoryUnlessItIsStoredInTheOldOne() throws {
        try withDirectory { root in
            #expect(DefaultDirectory.path(of: "sepolia", in: root) == root + "/sepolia")
            let store = try RocksStore.open(path: root + "/chain", columns: ChainStore.columns)
            try ChainStore(store).claim(for: ChainIdentity(genesisHash: .zero, networkID: 11_155_111))
            store.close()
            #expect(DefaultDirectory.path(of: "sepolia", in: root) == root)
            #expect(DefaultDirectory.path(of: "hoodi", in: root) == root + "/hoodi")
            #expect(DefaultDirectory.path(of: nil, in: root) == root)
        }
    }

    @Test(arguments: ["--checkpoint 0x12", "--unsafe-follow"])
    func aFullSyncExecutesTheBlocks(source: String) throws {
        let modes: [String] = ["", " --sync headers", " --sync full", " --sync snap"]
        #expect(try modes.map { try node(source + $0).following.executes } == [false, false, true, true])
    }

    @Test func anArchiveShrinksOnlyOnRequest() throws {
        let chain = ChainStore(MemoryStore())
        func start(_ line: String) throws -> UInt64 { try node(line).history.states.apply(to: chain) }
        #expect(try start("") == 8_192)
        #expect(try start("--state-history all") == .max)
        #expect(try start("") == .max)
        #expect(throws: SetupError.self) { try start("--state-history 9000") }
        #expect(try start("--state-history 9000 --shrink-state-history") == 9_000)
        #expect(try start("") == 9_000)
    }

    @Test func aCliqueChainThatWouldChangeToProofOfStakeIsRefused() throws {
        try withDirectory { root in
            var genesis = Genesis.devnet()
            (genesis.config.shanghaiTime, genesis.config.terminalTotalDifficulty) = (nil, 11)
            try GenesisFile.json(genesis).write(toFile: root + "/genesis.json", atomically: true, encoding: .utf8)
            let error = try #require(throws: SetupError.self) {
                try NodeSetup(try node("--genesis \(root)/genesis.json --datadir \(root)"))
            }
            #expect(error.description.contains("terminalTotalDifficulty 11"))
        }
    }
}
