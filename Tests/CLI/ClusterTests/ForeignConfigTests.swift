import Testing

@testable import StarlingCommandSupport
@testable import StarlingCommands

@Suite("Config files of other clients")
struct ForeignConfigTests {
    private func errors(_ text: String) throws -> [String] {
        let table = try #require(OptionTable.named("node"))
        return SettingsFile(Array(text.utf8), named: "a.toml", table).errors.map(\.description)
    }

    @Test(
        arguments: [
            ("[Eth]\nNetworkId = 1\nSyncMode = \"snap\"\n\n[Eth.Miner]\nGasCeil = 1\n", "go-ethereum"),
            ("# peers\n  [Node.P2P]\nMaxPeers = 50\nStaticNodes = []\n", "go-ethereum"),
            ("data-path=\"/var/besu\"\nbootnodes=[]\nmax-peers=42\nrpc-http-enabled=true\n", "Besu"),
            ("network=\"sepolia\"\nsync-mode=\"SNAP\"\n", "Besu"),
            ("{\n  \"$schema\": \"x\",\n  \"Init\": {\n    \"BaseDbPath\": \"db\"\n  }\n}\n", "Nethermind"),
            ("// RPC\n{\"JsonRpc\" : {\"Enabled\": true}}", "Nethermind"),
        ] as [(String, String)])
    func eachGetsOneMessage(text: String, client: String) throws {
        let errors = try errors(text)
        #expect(errors.count == 1, "\(errors)")
        #expect(errors.allSatisfy { $0.hasPrefix("a.toml is a \(client) config file") && $0.contains("migrating.md") })
    }

    @Test func aStrayKeyKeepsItsLineNumber() throws {
        #expect(try errors("port = 1\nmaxpeers = 2\nsync-mode = 'snap'\n").map { $0.prefix(9) } == ["a.toml:3:"])
    }

    @Test func noOptionOfStarlingLooksForeign() throws {
        for option in OptionTable.all.flatMap(\.options) {
            for (key, _) in option.keys { #expect(ForeignConfig(Array("\(key) = 1".utf8)) == nil, "\(key)") }
        }
    }
}
