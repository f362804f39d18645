import Foundation
import Logging
import StarlingApplications
import StarlingBlocks
import StarlingCommandSupport
import StarlingDevChain
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthRPC
import StarlingFiles
import StarlingGenesis
import StarlingJSONRPC
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRPC
import StarlingPrimitives
import StarlingRuntime
import StarlingStorage

/// A development chain, from start to stop.
struct DevRun {
    private let command: DevCommand

    init(_ command: DevCommand) { self.command = command }

    private var directory: String? { command.datadir.map { UserPath.expandingTilde($0) } }

    private var journal: TransactionJournal? {
        directory.map {
            TransactionJournal(path: $0 + "/transactions", logger: NodeLog(verbosity: 2, format: .text).logger)
        }
    }

    func run(until signals: SignalTrap) async throws {
        var recipe = try command.chain.recipe()
        guard let store = try openStore(until: signals) else { return }
        // An existing chain keeps its genesis block.
        let first = try ChainStore(store).header(number: 0)
        let setup: DevelopmentSetup =
            if let directory, first != nil {
                try DevelopmentSetup(opening: command.setupOptions, in: directory)
            } else {
                try DevelopmentSetup(creating: command.setupOptions, in: directory)
            }
        let start = try genesisTime(stored: first?.timestamp, template: recipe.template?.timestamp)
        recipe.template?.timestamp = start
        let base = Genesis.development(
            chainID: Genesis.devnetChainID, timestamp: start, fork: command.fork ?? recipe.baseFork,
            settings: setup.settings)
        var genesis = try recipe.apply(to: base, start: start)
        try genesis.addApplications(command.applications.names)
        try command.anvil.apply(to: &genesis)
        var configuration = EthConfiguration.development(genesis, safeDepth: command.anvil.safeDepth)
        configuration.executor = try configuration.executor.map {
            try command.applications.executor(of: genesis, beside: $0)
        }
        let service = NodeService(configuration: Self.configuration, store: store)
        do {
            try await service.register(configuration)
            try await service.start()
            let chain = try await DevelopmentChain(service, startsAtHead: command.timestamp != nil, journal: journal) {
                OutputDescriptor.standardOutput.writeLine($0)
            }
            if let price = command.anvil.gasPrice { await chain.setDefaultMinGasPrice(UInt256(price)) }
            await chain.setLogging(!command.isSilent)
            var node: RunningNode = try await RunningNode(service, developing: chain)
            node.profile.enableDevelopment(of: genesis, accounts: setup.listedKeys)
            if let version = command.clientVersion { node.profile.clientID = version }
            let server = RPCServer(
                access: node, host: command.host, port: Int(command.port), options: options(for: genesis))
            let port = try await server.start()
            let mining = DevelopmentChain.Mining(
                isInstant: command.blockTime == 0 && !command.noMining,
                interval: command.blockTime == 0 ? nil : .seconds(command.blockTime))
            await chain.setMining { $0 = mining }
            if !command.isSilent {
                let introduction = DevIntroduction(command: command, setup: setup, genesis: genesis)
                OutputDescriptor.standardOutput.writeLine(
                    introduction.text(url: server.url(port: port), now: await chain.time))
            }
            await signals.wait()
            await server.stop()
        } catch {
            await service.stop()
            throw error
        }
        await service.stop()
    }

    private func genesisTime(stored: UInt64?, template: UInt64?) throws -> UInt64 {
        if let stored, let chosen = command.timestamp, chosen != stored {
            throw DevelopmentSetupError(
                "--timestamp \(chosen): the stored chain was created with \(stored); pass that, or use another --datadir"
            )
        }
        return stored ?? command.timestamp ?? max(UInt64(max(0, Date().timeIntervalSince1970)), template ?? 0)
    }

    /// - Returns: nil if a signal interrupted the migration of an earlier release's database.
    private func openStore(until signals: SignalTrap) throws -> (any KeyValueStore)? {
        guard let path = directory else { return MemoryStore() }
        try Folder.makePrivate(path)
        let folder = ChainFolder(path: path + "/chain", columns: NodeCore.columns + EthConfiguration.columns) {
            warn($0)
        }
        return try folder.open(isStopped: { signals.wasCaught })
    }

    /// The configuration of a node without peers: no discovery, no peer slots, and an ephemeral port on loopback.
    private static var configuration: NodeServiceConfiguration {
        var random = SystemRandomNumberGenerator()
        var node = NodeConfiguration(
            key: .generate(using: &random), clientID: Version.clientID(identity: nil), udpPort: 0, tcpPort: 0)
        node.discoveryEnabled = false
        node.maxPeers = 0
        var configuration = NodeServiceConfiguration(node: node)
        configuration.bindHost = "127.0.0.1"
        return configuration
    }

    private func options(for genesis: Genesis) -> RPCOptions {
        var options = RPCOptions()
        // Calls and estimates may use as much gas as a transaction.
        options.gasCap = max(options.gasCap, genesis.gasLimit)
        // All namespaces are enabled for every client, because tests need them.
        options.namespaces = RPCMethod.namespaces + RPCMethod.developmentNamespaces
        options.allowedOrigins = command.cors.origins
        options.maxBodyBytes = command.requestSize.bytes
        options.callTime = command.evmTimeout.duration
        // Containers and other machines use host names that aren't known here.
        if IPAddress(command.host)?.isLoopback != true, command.host != "localhost" { options.allowedHosts = ["*"] }
        return options
    }
}
