import ArgumentParser
import StarlingCommandSupport
import StarlingDiscovery
import StarlingEthCrypto
import StarlingFiles
import StarlingNodeCommands
import StarlingNodeCore
import StarlingNodeRecord
import StarlingRuntime

package struct DiscV4Command: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "discv4", abstract: "Probe nodes over UDP (Node Discovery v4).",
        subcommands: DiscoveryTools<NodeDiscoveryV4>.subcommands)
}

package struct DiscV5Command: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "discv5", abstract: "Probe nodes over UDP (Node Discovery v5.1).",
        subcommands: DiscoveryTools<NodeDiscoveryV5>.subcommands)
}

/// The version of discovery that a tool speaks.
protocol DiscoveryToolVersion {
    static var version: DiscoveryVersion { get }
}

enum NodeDiscoveryV4: DiscoveryToolVersion {
    static let version = DiscoveryVersion.v4
}

enum NodeDiscoveryV5: DiscoveryToolVersion {
    static let version = DiscoveryVersion.v5
}

/// The tools that exist for each version.
enum DiscoveryTools<Tool: DiscoveryToolVersion> {
    static var subcommands: [any ParsableCommand.Type] { [Ping.self, Resolve.self, Crawl.self, Listen.self] }

    static var name: String { "discv\(Tool.version.rawValue)" }

    struct Ping: AsyncParsableCommand {
        static var configuration: CommandConfiguration {
            CommandConfiguration(commandName: "ping", abstract: "Ping a node and request its ENR.")
        }

        @OptionGroup var target: ProbeTarget

        func run() async throws {
            do {
                try await target.client.ping(target.enode, by: Tool.version).show()
            } catch ProbeError.unreachable(_, let reason) {
                throw CleanExit.failure("\(name) ping: \(reason)")
            } catch ProbeError.noAnswer(let endpoint) where Tool.version == .v5 {
                // A node can't decode a discv5 packet that is meant for another key.
                throw CleanExit.failure("\(name) ping: \(endpoint) doesn't respond, or has another public key")
            } catch {
                throw CleanExit.failure("\(name) ping: \(error)")
            }
        }
    }

    struct Resolve: AsyncParsableCommand {
        static var configuration: CommandConfiguration {
            CommandConfiguration(
                commandName: "resolve",
                abstract: "Look up a node by its public key, and show its current endpoint and ENR.",
                discussion: "The address in the URL or ENR is ignored: the node is looked up through other nodes.")
        }

        @OptionGroup var target: ProbeTarget
        @OptionGroup var start: StartOptions

        func run() async throws {
            do {
                try await ProbeTarget.client(timeout: .seconds(60))
                    .find(target.enode.publicKey, from: start.nodes(), by: Tool.version).show()
            } catch let error as ProbeError {
                throw CleanExit.failure("\(name) resolve: \(error)")
            }
        }
    }

    struct Listen: AsyncParsableCommand {
        static var configuration: CommandConfiguration {
            CommandConfiguration(
                commandName: "listen",
                abstract: "Run a discovery-only node, and show the nodes that it finds.",
                discussion: """
                    It can serve as a bootnode. Ctrl-C stops it. --count runs a network of such nodes in one \
                    process, for testing other tools.
                    """)
        }

        @OptionGroup var start: StartOptions

        @Option(help: ArgumentHelp("UDP port.", valueName: "port"))
        var port: UInt16 = 30303

        @Option(
            help: ArgumentHelp("Number of nodes to run, on consecutive ports starting at --port.", valueName: "count"))
        var count = 1

        @Option(help: ArgumentHelp("IP address to listen on.", valueName: "ip"))
        var addr = "::"

        @Option(
            help: ArgumentHelp("File with the private key of the node. Default: a new key.", valueName: "file"),
            completion: .file())
        var nodekey: String?

        func validate() throws {
            guard count >= 1, count - 1 <= UInt16.max - port, port > 0 || count == 1 else {
                throw ValidationError("--count: the port range starting at --port must be within 1 to 65535")
            }
        }

        func run() async throws {
            var random = SystemRandomNumberGenerator()
            let key = try nodekey.map { try KeyFile.read($0) } ?? .generate(using: &random)
            FileDescriptors.raiseLimit()
            var bootnodes: [NodeContact] = []
            let nodes = try start.nodes(isOptional: true)
            do throws(HostNotFound) {
                for node in nodes {
                    if let contact = try await node.resolved() { bootnodes.append(contact) }
                }
            } catch {
                throw CleanExit.failure("\(name) listen: \(error)")
            }
            try await DiscoveryListener(
                key, by: Tool.version, host: addr, ports: port...port + UInt16(count - 1), bootnodes: bootnodes
            ).run()
        }
    }

    struct Crawl: AsyncParsableCommand {
        static var configuration: CommandConfiguration {
            CommandConfiguration(
                commandName: "crawl", abstract: "Crawl the network, and write all reachable nodes to a JSON file.",
                discussion: """
                    Each entry has the node's enode URL, ENR, latency in milliseconds, fork ID and client ID. An \
                    SVG summary is written next to the file. Ctrl-C stops the crawl early and writes the results so \
                    far. Exit code 2 means that Ctrl-C or --duration cut the crawl short, or that no node responded.
                    """)
        }

        @Argument(help: ArgumentHelp("File to write; - for standard output.", valueName: "file"), completion: .file())
        var file: String

        @OptionGroup var start: StartOptions

        @Option(
            help: ArgumentHelp("Time limit, such as 90s or 10m. Default: 30m.", valueName: "time"),
            transform: DurationArgument.seconds)
        var duration: Double?

        @Flag(inversion: .prefixedNo, help: "Connect to each node over TCP to learn its client ID.")
        var clients = true

        func validate() throws {
            guard duration ?? 1 >= 1 else { throw ValidationError("--duration must be at least 1 second") }
        }

        func run() async throws {
            do {
                try await CrawlRun(file: file, asksForClients: clients)
                    .run(from: start.nodes(), by: Tool.version, for: .seconds(duration ?? 1800))
            } catch let error as ProbeError {
                throw CleanExit.failure("\(name) crawl: \(error)")
            }
        }
    }
}

/// The options that select the bootnodes of a discovery subcommand.
struct StartOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Comma-separated enode URLs or ENRs of bootnodes. Default: the bootnodes of --network.",
            valueName: "enode,…"))
    var bootnodes: String?

    @Option(help: ArgumentHelp("Network whose bootnodes are used.", valueName: "name"))
    var network: String?

    /// - Parameter isOptional: whether there may be none.
    func nodes(isOptional: Bool = false) throws -> [EnodeURL] {
        var nodes = try HTTPOptions.list(bootnodes ?? "").map { try ProbeTarget.parse($0) }
        if let network, bootnodes == nil { nodes = try NodeSetup.bootnodes(of: network) }
        guard !nodes.isEmpty || isOptional else {
            throw ValidationError("no bootnodes; use --bootnodes enode://…, or --network mainnet")
        }
        return nodes
    }
}

extension DiscoveryReport {
    fileprivate func show() {
        print("pong from     \(endpoint) in \(milliseconds(latency))")
        if let observed { print("it sees us at \(observed)") }
        if let recordSeq { print("record seq    \(recordSeq)") }
        if let record { print("record        \(record)") }
        if let forkID = record?.forkID { print("fork id       \(forkID)") }
    }
}
