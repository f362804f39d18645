import ArgumentParser
import StarlingChain

@main
struct ChequesProgram: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "starling-cheques", abstract: "Sell data on credit, and settle with cheques on a test chain.",
        discussion: "The first line printed is the node's enode URL.")

    @Argument(help: "Test account, 0 to 9. Account 0 produces the blocks. Accounts 5 to 9 have no balance.")
    var account: Int

    @Argument(help: "enode URLs of nodes to connect to.", transform: { try NodeReference($0) })
    var peers: [NodeReference] = []

    @Option(help: "Total number of chunks to buy from each peer, including earlier purchases.")
    var buy: UInt32 = 0

    func run() async throws {
        guard (0..<DevAccounts.count).contains(account) else { throw ValidationError("the account must be 0 to 9") }
        let store: MemoryStore = MemoryStore()
        let devnet: Devnet = try Devnet(account: account, store: store)
        var configuration: NodeServiceConfiguration = NodeServiceConfiguration(node: devnet.configuration.node)
        (configuration.bindHost, configuration.node.staticPeers) = ("127.0.0.1", peers)
        configuration.node.discoveryEnabled = false
        let service: NodeService = NodeService(
            configuration: configuration, store: store, hosts: [devnet.configuration.chain])
        try await service.register(Credit(devnet, wanted: UInt64(buy)))
        let (events, interrupt): (AsyncStream<Credit.Event>, SignalTrap) = (
            service.events(of: Credit.self), SignalTrap()
        )
        try await service.start()
        Terminal.show("\(try await service.snapshot.enode)")
        Task {
            for await event in events {
                switch event {
                case .notice(let text): Terminal.show(text)
                case .cash(let transaction):
                    do { _ = try await service.submit(transaction) } catch {
                        Terminal.show("cashing will be retried: \(error)")
                    }
                }
            }
        }
        await interrupt.wait()
        await service.stop()
    }
}
