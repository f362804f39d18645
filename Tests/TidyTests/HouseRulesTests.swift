import Foundation
import Testing

@Suite("House rules: lengths and banned APIs")
struct HouseRulesTests {
    /// Modules that may touch sockets, clocks, threads and files.
    static let drivers: Set<String> = [
        "Files", "BlockFiles", "Networks", "EthService", "RocksStore", "Swarm", "Simulator", "Scenarios",
        "Trials",
        "Recording", "NodeRPC", "Cluster", "Commands", "StarlingMain", "StarlingServices", "StarlingRuntime",
        "StarlingP2P", "StarlingPlugins", "StarlingHTTP", "StarlingJSONRPC", "StarlingEthRPC", "StarlingTraceRPC",
        "StarlingEngineAPI", "StarlingDevChain", "StarlingMonitoring", "StarlingQUIC", "StarlingBrowserPeers",
        "StarlingBitTorrent", "StarlingArchives", "StarlingHistory",
    ]

    static let belowDrivers = Checkout.sources.filter { !drivers.contains($0.module) }

    /// What makes code depend on more than its arguments.
    static let banned = [
        "import Foundation", "import Dispatch", "import NIO", "import Logging", "import Glibc", "import Darwin",
        "ContinuousClock", "SuspendingClock", "Date()", "SystemRandomNumberGenerator", ".shuffled()",
        ".randomElement()",
        "Task {", "Task.detached", "actor ", "AsyncStream", "DispatchQueue", "NSLock", "print(",
    ]

    @Test func nothingBelowTheDriversHasAClockOrIO() {
        for file in Self.belowDrivers {
            for word in Self.banned { report(word, in: file, "below the drivers") }
            for line in file.lines(with: ".random(in") where !file[line].contains("using:") {
                Issue.record("\(file.path):\(line + 1): randomness that is not an argument")
            }
        }
    }

    @Test func nothingTrapsOrIsLeftForLater() {
        for file in Checkout.sources {
            for word in ["try!", "as!", "fatalError(", "TODO", "FIXME", "unsafeFlags"] {
                report(word, in: file, "traps, or is left for later")
            }
        }
    }

    /// Part of what is printed is the text of strangers. Output.swift and `OutputDescriptor.writeLine` show it without obeying it;
    /// progress lines do so themselves.
    @Test func everythingPrintedGoesThroughOnePlace() {
        let raw = [
            "Swift.print(", "fputs(", "FileHandle.standardOutput", "FileHandle.standardError", "standardError.write(",
        ]
        let places: Set = ["Output.swift", "ProgressBar.swift", "ProgressLine.swift", "Console.swift"]
        for file in Checkout.sources where !places.contains(String(file.path.split(separator: "/").last ?? "")) {
            for word in raw { report(word, in: file, "prints by itself; see Commands/Terminal/Output.swift") }
            guard file.module != "Commands" else { continue }
            for line in file.lines(with: "print(") where file[line].firstMatch(of: /(^|[^\w.])print\(/) != nil {
                Issue.record("\(file.path):\(line + 1): prints by itself; see Commands/Terminal/Output.swift")
            }
        }
    }

    /// NIO's `socketOption(.tcp_nodelay)` is option 1 of SOL_SOCKET: SO_DEBUG, which only root may set, so that another
    /// user's connections all fail.
    @Test func optionsOfTCPAreSetAtItsLevel() {
        for file in Checkout.sources { report("socketOption(.tcp_", in: file, "write tcpOption(.tcp_…)") }
    }

    /// Whether lines can be drawn again is decided in one place, which also knows terminals with TERM=dumb.
    @Test func onlyOneFileKnowsTerminals() {
        for file in Checkout.sources where file.path != "Sources/Node/Files/OutputDescriptor.swift" {
            report("isatty(", in: file, "ask OutputDescriptor.isScreen")
        }
    }

    /// A package without a version in the list is another one next year.
    @Test func everyDependencyHasItsVersion() throws {
        let resolved = try #require(Checkout.text("Package.resolved"), "swift package resolve")
        let listed = try #require(Checkout.text("Tools/versions")).matches(of: /(?m)^https:\/\/\S+\/(\S+) [\d.]+$/)
        let used = resolved.matches(of: /"identity" : "(.+)"/).map { String($0.1) }
        #expect(!used.isEmpty)
        let missing = Set(used).subtracting(listed.map { $0.1.lowercased() })
        #expect(missing.isEmpty, "./Tools/pin --save lists the versions that are used now")
    }

    /// A new version of `eth` is added in `EthWire`: others ask what a version has (`EthVersion.hasBlockRange`).
    @Test func onlyEthWireKnowsTheVersionsOfEth() {
        for file in Checkout.sources where file.module != "EthWire" {
            for line in file.lines(with: ".eth") where file[line].firstMatch(of: /\.eth\d\d\b/) != nil {
                Issue.record("\(file.path):\(line + 1): a version of eth by name")
            }
        }
    }

    /// Only a simulation goes without crypto. Discovery and the node take any seal for packets, but one that signs nothing
    /// is in the simulator only; and no driver with sockets asks for sessions or packets without crypto.
    @Test func onlyTheSimulatorIsPlain() {
        let offering: Set<String> = ["RLPx", "DevP2P", "Discovery", "NodeCore", "Simulator"]
        for file in Checkout.sources where file.module != "Simulator" {
            for line in file.lines(with: ": PacketSealV4 {") where !file[line].contains("struct SignatureSealV4") {
                Issue.record("\(file.path):\(line + 1): a seal of packets outside the simulator")
            }
            guard !offering.contains(file.module) else { continue }
            for word in ["plainWith:", "SealV4"] { report(word, in: file, "outside the simulator") }
        }
    }

    /// A stand-in for the curve accepts signatures that nobody has made.
    @Test func onlyTrialsHaveOtherSignatures() {
        for file in Checkout.sources where file.module != "Trials" {
            report("standIn.withValue", in: file, "outside of a trial")
        }
    }

    @Test func onlySimulationsShareResults() {
        for file in Checkout.sources where file.module != "Simulator" {
            report("SharedResults.current.withValue", in: file, "outside of a simulation")
        }
    }

    @Test func filesAreShort() {
        for file in Checkout.sources + Checkout.tests + Checkout.examples {
            #expect(file.lines.count < 600, "\(file.path) has \(file.lines.count) lines")
        }
    }

    /// Files whose longest function may have more lines, and why.
    static let longFunctions = [
        "Sources/Chain/EVM/Machine/Interpreter+Loop.swift":
            "a switch over all instructions, most in one line; calls would take its variables out of the registers"
    ]

    @Test func functionsFitOnAScreen() {
        for file in Checkout.sources where Self.longFunctions[file.path] == nil {
            for function in file.declarations where function.isFunction && function.lineCount > 60 {
                Issue.record("\(file.path):\(function.first + 1): a function of \(function.lineCount) lines")
            }
        }
    }

    @Test func functionsAreMeasuredHoweverTheirSignatureIsWrapped() {
        let file = SourceFile(
            """
            struct A {
                func one() {
                    two()
                }
                func two(
                    _ a: Int
                ) throws {
                    if a > 0 {
                    }
                }
                func three(_ a: Int) -> [(number: Int, line: String)]
                {
                }
                func required(
                    _ a: Int
                ) -> Int
                init(_ a: Int) { self.a = a }
                init(
                    _ a: Int
                ) {
                    func inner() {
                    }
                }
            }
            """)
        let found = file.declarations.filter(\.isFunction).map { [$0.first + 1, $0.lineCount] }
        #expect(found == [[2, 3], [5, 6], [11, 3], [14, 3], [17, 1], [18, 6]])
    }

    @Test func everyLibraryModuleHasItsPage() {
        for module in Module.all where !module.name.hasPrefix("C") || module.name.dropFirst().first?.isLowercase == true
        {
            guard module.name != "StarlingMain" else { continue }
            let page = "Sources/\(module.layer)/\(module.name)/\(module.name).docc/\(module.name).md"
            #expect(Checkout.text(page) != nil, "there is no \(page)")
        }
    }

    /// Each line of code with `word` breaks a rule, unless it only ends a longer word: a factor is no actor.
    private func report(_ word: String, in file: SourceFile, _ rule: String) {
        let isWord = word.first?.isLetter ?? false
        for line in file.lines(with: word) {
            let text = " " + file[line]
            let isMeant = text.ranges(of: word).contains { !text[text.index(before: $0.lowerBound)].isLetter }
            guard isMeant || !isWord else { continue }
            Issue.record("\(file.path):\(line + 1): '\(word)': \(rule)")
        }
    }
}
