import ArgumentParser
import StarlingBitTorrent
import StarlingCommandSupport
import StarlingEthCrypto
import StarlingFiles
import StarlingNodeCommands
import StarlingPrimitives

package struct DHTCommands: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "dht",
        abstract: "Store and find values and providers in a BitTorrent DHT (BEP 5 and 44).",
        discussion: "There are no default bootstrap nodes. 'serve' starts a network, and --dht.bootstrap joins one.",
        subcommands: [Serve.self, Put.self, Get.self, Provide.self, FindProviders.self])

    struct Serve: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(abstract: "Run a DHT node until Ctrl-C.")

        @OptionGroup var network: StandaloneTorrentFlags

        func run() async throws {
            try await network.withNode(isServer: true) { node in
                OutputDescriptor.standardOutput.writeLine(
                    "Serving the DHT on UDP port \(node.dhtPort ?? 0). Ctrl-C stops.")
                await Task.untilCancelled()
            }
        }
    }

    struct Put: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Store a value, and print the key by which 'get' finds it.",
            discussion: """
                Without --key, the value is immutable and its key is its hash. With --key, the value is signed and its key is \
                the public key, so a later put replaces it.
                """)

        @Argument(help: "The text to store, at most 996 bytes.")
        var value: String

        @Option(
            help: ArgumentHelp(
                "Sign with this key file, from '\(Program.name) key generate'.", valueName: "file"),
            completion: .file())
        var key: String?

        @Option(help: ArgumentHelp("Distinguishes several signed values of one key.", valueName: "text"))
        var salt: String?

        @OptionGroup var network: ClientFlags

        func validate() throws { if salt != nil, key == nil { throw ValidationError("--salt needs --key") } }

        func run() async throws {
            let signer: DHTSigningKey? = try key.flatMap { DHTSigningKey(seed: try KeyFile.read($0).bytes) }
            let (bytes, salt): ([UInt8], [UInt8]) = (Array(value.utf8), Array((salt ?? "").utf8))
            try await network.flags.withNode(isServer: false) { node in
                guard let signer else {
                    let (key, count): (Hash20, Int) = try await node.put(bytes)
                    return report(key.hex, storedOn: count)
                }
                let latest: Int64 = try await node.get(publicKey: signer.publicKey, salt: salt)?.sequence ?? 0
                let signed: SignedValue = try signer.sign(bytes, salt: salt, sequence: min(latest, .max - 1) + 1)
                report(signer.publicKey.hex, storedOn: try await node.put(signed).nodes)
            }
        }
    }

    struct Get: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Find a value, verify it, and print it.",
            discussion: "A value that isn't a string is printed in bencoding, and one that isn't UTF-8 in hexadecimal.")

        @Argument(
            help: "The hash of an immutable value (40 hexadecimal digits), or the public key of a signed one (64).")
        var key: String

        @Option(help: ArgumentHelp("The salt of a signed value.", valueName: "text"))
        var salt: String?

        @OptionGroup var network: ClientFlags

        func run() async throws {
            let action: DHTCommand.Action
            if let publicKey = Hash32(hex: key) {
                action = .getSigned(publicKey: publicKey, salt: Array((salt ?? "").utf8))
            } else if let hash = Hash20(hex: key), salt == nil {
                action = .get(hash)
            } else {
                throw ValidationError("the key must have 64 hexadecimal digits, or 40 without --salt")
            }
            try await network.flags.withNode(isServer: false) { node in
                guard let item = try await node.find(action) else {
                    throw SetupError("no DHT node has a value for this key")
                }
                let bytes: [UInt8] = (try? BencodeReader.parse(item.bencoded[...]))?.bytes ?? item.bencoded
                print(String(validating: bytes, as: UTF8.self) ?? "0x" + Hex.encode(bytes))
            }
        }
    }

    struct Provide: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract:
                "Announce that this host provides a key on a port. The record expires unless it is announced again.")

        @Argument(help: "40 hexadecimal digits, such as an info hash.", transform: hashArgument)
        var key: Hash20

        @Argument(help: "The port on which this host serves the content.")
        var port: UInt16

        @OptionGroup var network: ClientFlags

        func validate() throws { if port == 0 { throw ValidationError("the port must be 1 to 65535") } }

        func run() async throws {
            try await network.flags.withNode(isServer: false) { [key, port] node in
                report(key.hex, storedOn: try await node.provide(key, port: port))
            }
        }
    }

    struct FindProviders: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Print the addresses that have announced a key.")

        @Argument(help: "40 hexadecimal digits, such as an info hash.", transform: hashArgument)
        var key: Hash20

        @OptionGroup var network: ClientFlags

        func run() async throws {
            try await network.flags.withNode(isServer: false) { [key] node in
                let providers: [Endpoint] = try await node.findProviders(key)
                guard !providers.isEmpty else { throw SetupError("no DHT node knows a provider of this key") }
                for provider in providers { print(provider) }
            }
        }
    }

    struct ClientFlags: ParsableArguments {
        @OptionGroup var flags: StandaloneTorrentFlags

        func validate() throws {
            guard flags.torrent.bootstrap.map(HTTPOptions.list)?.isEmpty ?? true else { return }
            throw ValidationError("--dht.bootstrap HOST:PORT is required; it names a node of the DHT")
        }
    }
}

private func hashArgument(_ text: String) throws -> Hash20 {
    guard let hash = Hash20(hex: text) else { throw ValidationError("expected 40 hexadecimal digits") }
    return hash
}

private func report(_ key: String, storedOn count: Int) {
    OutputDescriptor.standardOutput.writeLine(key)
    OutputDescriptor.standardError.writeLine("Stored on \(count) DHT \(count == 1 ? "node" : "nodes").")
}
