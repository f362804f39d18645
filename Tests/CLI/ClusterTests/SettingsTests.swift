import ArgumentParser
import Foundation
import StarlingHTTP
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingRuntime
import StarlingTestIO
import StarlingTestVectors
import Testing

@testable import StarlingCommandSupport
@testable import StarlingCommands
@testable import StarlingNodeCommands

@Suite("Options in files and variables")
struct SettingsTests {
    private static var node: OptionTable { get throws { try #require(OptionTable.named("node")) } }

    private static func settings(
        _ typed: [String] = [], file: String? = nil, _ variables: [String: String] = [:]
    ) throws -> Settings {
        let temporary = TemporaryDirectory()
        let path = temporary.path("settings.toml")
        try file?.write(toFile: path, atomically: true, encoding: .utf8)
        let tokens = ArgumentToken.tokenize(typed + (file == nil ? [] : ["--config", path]))
        return Settings(CommandLineSettings(tokens[...], try node), environment: variables)
    }

    /// Command line, variables, file, and the number of peers with its source.
    private static let sources: [([String], [String: String], String, Int, String?)] = [
        (["--maxpeers", "1"], ["STARLING_MAXPEERS": "2"], "maxpeers = 3", 1, "command line"),
        (["--maxpeers=1"], [:], "maxpeers = 3", 1, "command line"),
        ([], ["STARLING_MAXPEERS": "2"], "maxpeers = 3", 2, "STARLING_MAXPEERS"),
        ([], ["STARLING_MAXPEERS": ""], "\nmaxpeers = 3", 3, ".toml:2"), ([], [:], "", 50, nil),
    ]

    @Test(arguments: sources)
    func theStrongestSourceCounts(
        _ typed: [String], _ variables: [String: String], _ file: String, _ value: Int, _ source: String?
    ) throws {
        let settings = try Self.settings(typed, file: file, variables)
        #expect(try #require(try settings.command() as? NodeCommand).peers.maxpeers == value)
        let found = settings.settings.first.map { "\($0.source)" }
        #expect(source.map { found?.hasSuffix($0) == true } ?? (found == nil), "\(found ?? "none")")
    }

    @Test(arguments: [
        "ALLOWLIST", "FOUNDERS", "NETRESTRICT", "STAKE_PER_SLOT", "SENTRIES", "ACCOUNTS_ALLOWLIST", "MIN_NODE_ID_WORK",
        "RPC_JWTSECRET", "RPC_READONLY", "HTTP_API", "WS_API", "PROXY", "PRIVATE_TRANSACTIONS", "PRIVATE_PEERS",
    ])
    func anEmptyRestrictionIsRefused(_ name: String) {
        let error = #expect(throws: SettingErrors.self) {
            _ = try RootCommand.parse(["node"], environment: ["STARLING_" + name: ""])
        }
        #expect(error?.description.hasPrefix("STARLING_\(name): it is empty") == true)
    }

    @Test(arguments: [
        ("ALLOW_LIST", "did you mean STARLING_ALLOWLIST?"), ("FOUNDER", "did you mean STARLING_FOUNDERS?"),
        ("RPC_JWT_SECRET", "did you mean STARLING_RPC_JWTSECRET?"), ("GENESIS", "/none doesn't exist"),
        ("ALLOWLIST_FILE", "did you mean STARLING_ALLOWLIST?"), ("JWTSECRET", "did you mean STARLING_RPC_JWTSECRET?"),
        ("SOCKS_PROXY", "did you mean STARLING_PROXY?"), ("ALLOWLSIT", "did you mean STARLING_ALLOWLIST?"),
    ])
    func aMisspelledRestrictionOrMissingGenesisIsRefused(_ name: String, _ expected: String) {
        let error = #expect(throws: SettingErrors.self) {
            _ = try RootCommand.parse(["node"], environment: ["STARLING_" + name: "/none"])
        }
        #expect(error?.description.contains(expected) == true)
    }

    @Test(arguments: ["db backup copy", "db rewind 0 --force", "history seed"], ["DATADIR", "CONFIG", "NETWORK"])
    func noCommandGuessesADirectoryThatTheEnvironmentMayHaveMoved(_ line: String, _ name: String) throws {
        let words: [String] = line.components(separatedBy: " ")
        let environment: [String: String] = ["STARLING_" + name: "other"]
        #expect(throws: SettingErrors.self) { _ = try RootCommand.parse(words, environment: environment) }
        _ = try RootCommand.parse(words + ["--datadir=other"], environment: environment)
    }

    @Test func anEmptyVariableIsReportedUnlessAnotherSourceSetsItsOption() throws {
        let settings = try Self.settings(
            file: "netrestrict = '10.0.0.0/8'", ["STARLING_NETRESTRICT": "", "STARLING_NAT": "", "STARLING_X": ""])
        #expect(settings.errors.isEmpty && settings.warnings == ["STARLING_NAT is empty, so it has no effect."])
    }

    /// A file, and the same on a command line.
    private static let forms: [(String, [String])] = [
        ("http.port = 8546", ["--http.port=8546"]),
        ("[http]\nport = 8546\nenabled = false", ["--http.port=8546", "--no-http"]),
        ("no-http = true", ["--no-http"]), ("http = true", ["--http"]), ("no-http = false", ["--http"]),
        ("metrics = true", ["--metrics"]), ("mine = false", []), ("authrpc.port = 1", ["--engine-port=1"]),
        ("[discovery]\nversion = 'v5'\nport = 9", ["--discovery=v5", "--discovery.port=9"]),
        ("bootnodes = ['a', 'b']", ["--bootnodes=a,b"]), ("bootnodes = 'a,b'", ["--bootnodes=a,b"]),
        ("bootnodes = []", ["--bootnodes", ""]), ("dns = ['a', 'b']", ["--dns=a", "--dns=b"]),
        ("dns = 'a'", ["--dns=a"]),
        ("history = 1_000", ["--history=1000"]), ("port = '5'", ["--port=5"]),
        ("genesis = '~/g.json'", ["--genesis=\(NSHomeDirectory())/g.json"]),
    ]

    @Test(arguments: forms)
    func aFileIsACommandLine(_ file: String, _ words: [String]) throws {
        let settings = try Self.settings(file: file)
        #expect(settings.errors.isEmpty)
        #expect(settings.settings.flatMap(\.arguments) == words)
    }

    /// A file, and what is said of it after the path.
    private static let mistakes: [(String, String)] = [
        ("[http]\nprt = 1", ":2: http.prt is not an option of"), ("[http]\nprt = 1", "did you mean http.port?"),
        ("datadri = 1", "did you mean datadir?"),
        ("max_peers = 1", "did you mean maxpeers?"), ("nonsense = 1", "nonsense is not an option of"),
        ("\nport = 99999", ":2: The value '99999' is invalid for '--port <port>'"),
        ("port = 'abc'", ":1: The value 'abc' is invalid"), ("port = true", ":1: port takes a value (port), not true"),
        ("port = [1]", ":1: port takes one value, not a list"), ("port = -1", ":1: The value '-1' is invalid"),
        ("metrics = 1", ":1: metrics must be true or false"), ("maxpeers = -1", ":1: --maxpeers must not be negative"),
        ("dns = []", ":1: dns is an empty list"), ("config = 'x'", ":1: a config file can't include another one"),
        (
            "http = false\n[http]\nport = 1",
            ":2: http has a value in line 1, so it can't be a table too; write http.enabled"
        ),
        ("engine-port = 1\nauthrpc.port = 2", ":2: authrpc.port is the same option as"),
        ("port = ", ":1: a value is missing"), ("verbosity = 9\nport = 99999", ":2: The value"),
        ("verbosity = 9\nport = 99999", ":1: --verbosity must be 0 to 5"),
        ("nodekey = 'a'\nnodekeyhex = 'b'", ":1: --nodekey and --nodekeyhex are mutually exclusive"),
    ]

    @Test(arguments: mistakes)
    func mistakesHaveTheirPlace(_ file: String, _ expected: String) throws {
        var settings = try Self.settings(file: file)
        // What is refused before ArgumentParser sees it needs no time of that.
        if settings.errors.isEmpty { settings.collectErrors { _ in } }
        let text = settings.errors.map(\.description).joined(separator: "\n")
        #expect(text.contains(".toml" + expected) || !expected.hasPrefix(":") && text.contains(expected), "\(text)")
    }

    /// Variables, the words that they are, and the warning.
    private static let variables: [([String: String], [String], String?)] = [
        (["STARLING_HTTP_PORT": "1"], ["--http.port=1"], nil), (["STARLING_HTTP": "0"], ["--no-http"], nil),
        (["STARLING_NO_HTTP": "yes"], ["--no-http"], nil), (["STARLING_DNS": "a, b"], ["--dns=a", "--dns=b"], nil),
        (["STARLING_MAX_UPLOAD_PER_DAY": "20GB"], ["--max-upload-per-day=20GB"], nil),
        (["STARLING_MAXPERS": "1"], [], "did you mean STARLING_MAXPEERS?"),
        (["STARLING_TOPOLOGY": "ring"], [], "it belongs to 'cluster'"), (["TEST_STARLING_LONG": "1"], [], nil),
        (["STARLING_VERSION": "1"], [], "not an option"),
        (["STARLING_HTTP_URI": "1"], [], "not an option"), (["STARLING_HTTP_RPC": "1"], [], "not an option"),
        (["STARLING_GENESIS": "/tmp"], [], nil), (["STARLING_GENESIS": "/dev/null"], ["--genesis=/dev/null"], nil),
        (["STARLING_OPTIONS": "--port 5", "PORT": "1"], [], nil),
        // What Kubernetes sets for a service with the name `starling`.
        (
            [
                "STARLING_PORT": "tcp://10.0.0.1:8545", "STARLING_SERVICE_HOST": "10.0.0.1",
                "STARLING_SERVICE_PORT": "8545",
                "STARLING_PORT_8545_TCP_ADDR": "10.0.0.1", "STARLING_SERVICE_PORT_RPC": "8545",
            ], [], nil
        ),
    ]

    @Test(arguments: variables)
    func variablesAreOptions(_ variables: [String: String], _ words: [String], _ warning: String?) throws {
        let found = SettingVariables(variables, try Self.node)
        #expect(found.errors.isEmpty && found.settings.flatMap(\.arguments) == words)
        #expect(
            found.warnings.count == (warning == nil ? 0 : 1) && found.warnings.allSatisfy { $0.contains(warning ?? "") }
        )
    }

    /// What the command line says takes the place of other answers to the same question.
    @Test(arguments: [
        (["--network", "sepolia"], "genesis = 'x'"), (["--no-dns"], "dns = 'enrtree://x'"),
        (["--metrics=false"], "metrics = true"),
        (["--no-engine"], "engine-port = 1"), (["--nodekeyhex", "1"], "nodekey = 'x'"),
        (["--http=false"], "http.enabled = true"),
    ])
    func theCommandLineDecides(_ typed: [String], _ file: String) throws {
        let settings = try Self.settings(typed, file: file)
        #expect(settings.settings.allSatisfy { $0.source == .commandLine } && settings.settings.count == 1)
        _ = try settings.command()
    }

    @Test(arguments: OptionTable.names)
    func everyOptionHasAKeyAndAVariable(_ name: String) throws {
        let table = try #require(OptionTable.named(name))
        let keys = table.options.flatMap(\.keys).map(\.key)
        #expect(keys.count > 5 && Set(keys).count == keys.count)
        #expect(Set(keys.map(OptionDefinition.variable)).count == keys.count, "two options share a variable")
        // The template without the signs before its keys.
        let lines = SettingsText.template(table).split(separator: "\n", omittingEmptySubsequences: false)
        let text = lines.map { $0.contains(/^#[a-z]/) ? $0.dropFirst() : $0 }.joined(separator: "\n")
        let file = SettingsFile(Array(text.utf8), named: "template", table)
        #expect(file.errors.isEmpty, "\(file.errors)")
        #expect(file.settings.count == table.options.count - 1, "all but --config")
    }

    @Test func aProxyURLIsPrintedUnlessItHasAPassword() throws {
        #expect(SettingsText.current(try Self.settings(["--proxy", "socks5://host:1"])).contains("socks5://host:1"))
        let text = SettingsText.current(try Self.settings(["--proxy", "socks5://me:hunter2@host:1"]))
        #expect(!text.contains("hunter2") && text.contains("proxy.url is set"))
    }

    @Test func aProxyLoginIsPercentDecoded() throws {
        let proxy = try ReachFlags.parseProxy("socks5://al%69ce:p%40ss:word@[::1]:9")
        #expect(proxy.description == "[::1]:9" && proxy.credentials == .init(user: "alice", password: "p@ss:word"))
        for url in [
            "socks5://a:hunter2@b@h:1", "socks5://:hunter2@h:1", "socks5://a:hunter2%@h:1", "http://a:hunter2@h",
        ] {
            let error = try #require(#expect(throws: SetupError.self) { try ReachFlags.parseProxy(url) })
            #expect(!"\(error)".contains("hunter2"))
        }
    }

    @Test func whatIsPrintedIsAFile() throws {
        let key = String(repeating: "ab", count: 32)
        let typed = [
            "--http.port", "1", "--dns", "a", "--dns=b", "--no-http", "--nodekeyhex", key, "--identity", #"a"\b"#,
        ]
        let text = SettingsText.current(try Self.settings(typed))
        #expect(!text.contains(key) && text.contains("nodekeyhex is set") && text.contains("#maxpeers = 50\n"))
        let again = SettingsFile(Array(text.utf8), named: "printed", try Self.node)
        #expect(again.errors.isEmpty)
        #expect(
            Set(again.settings.flatMap(\.arguments))
                == ["--http.port=1", "--dns=a", "--dns=b", "--no-http", #"--identity=a"\b"#])
    }

    /// The ports of a node, those that are taken, and the end of the message.
    private static let ports: [([UInt16], Set<UInt16>, String)] = [
        (
            [30303, 8545], [8545],
            "--http.port 8545 is in use, perhaps by another node: stop that node, or choose another port with --http.port 8546"
        ),
        (
            [30303, 8545], [30303, 8545, 30304],
            "--port 30303 and --http.port 8545 are in use, perhaps by another node: stop that node, or choose another port with "
                + "--port 30305 --http.port 8546"
        ),
        ([8545, 8545], [8545], "--port and --http.port are both 8545: give each its own port"),
    ]

    @Test(arguments: ports)
    func takenPortsHaveTheirOptions(_ chosen: [UInt16], _ taken: Set<UInt16>, _ text: String) throws {
        let ports = zip(["--port", "--http.port"], chosen).map { ChosenPort(option: $0, port: $1) }
        let first = try #require(chosen.first(where: taken.contains))
        let error: any Error =
            first == 8545
            ? RPCServerError.portInUse(host: "127.0.0.1", port: 8545)
            : NodeServiceError.bind(.portInUse(.tcp, host: "::", port: first))
        let message = TakenPorts(error, among: ports) { !taken.contains($0.port) }
        #expect(message?.description == text)
        #expect(TakenPorts(NodeServiceError.notRunning, among: ports) { _ in true } == nil)
    }

    @Test func torrentPortClashesWithAnotherOption() throws {
        let ports = try NodeCommand.parse(["--torrent.port", "8545"]).ports
        let message = TakenPorts(RPCServerError.portInUse(host: "127.0.0.1", port: 8545), among: ports) { _ in true }
        #expect(message?.description == "--torrent.port and --http.port are both 8545: give each its own port")
    }

    /// A node would report a test's variable as a misspelled option, if it inherited one with its own prefix.
    @Test func allOtherVariablesAreKnown() throws {
        let root = TestVectors.repository
        // Each of these is set for one compiler, fuzzer, generator or script.
        let ofOneTool = ["COMMIT", "TESTS", "FUZZ_SEEDS", "FUZZ_TARGET", "REGENERATE", "GETH"]
        var known = SettingVariables.reserved.union(ofOneTool.map { SettingVariables.prefix + $0 })
        for table in OptionTable.all {
            for option in table.options { known.formUnion(option.keys.map { OptionDefinition.variable($0.key) }) }
        }
        for folder in ["Tools", "Tests", "Sources"] {
            let files = try #require(
                FileManager.default.enumerator(
                    at: root.appending(path: folder), includingPropertiesForKeys: nil, options: .skipsHiddenFiles))
            for case let file as URL in files
            where ["swift", "", "py"].contains(file.pathExtension) && !file.path.contains("Settings") {
                // Regular expressions are slow in debug builds.
                guard let data = try? Data(contentsOf: file), data.range(of: Data(SettingVariables.prefix.utf8)) != nil
                else { continue }
                let lines = String(decoding: data, as: UTF8.self).split(separator: "\n")
                let text = lines.filter { $0.contains(SettingVariables.prefix) }.joined(separator: "\n")
                for name in text.matches(of: /\bSTARLING_[A-Z0-9_]*[A-Z0-9]/).map({ String($0.0) })
                where !known.contains(name) {
                    Issue.record("\(file.path): \(name) is not an option; name it TEST_\(name)")
                }
            }
        }
    }
}
