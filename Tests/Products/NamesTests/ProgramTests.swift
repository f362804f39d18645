import Foundation
import Starling
import StarlingTestIO
import Testing

@Suite("Examples/application-program, and the commands", .serialized, .timeLimit(.minutes(3)))
final class ProgramTests {
    private let alice = DevAccounts.address(0)
    private let bob = DevAccounts.address(1)
    private let directory = TemporaryDirectory()
    private var socket: String { directory.path("names.sock") }
    private var folder: String { directory.path("data") }

    @Test("nodes with the registry in Python and in Swift have one chain")
    func bothLanguages() throws {
        let program = try TestProcess.python(at: socket)
        defer { program.end() }
        let python = SocketApplication(name: "names", path: socket)
        let registry = try Registry(validators: 2)
        try registry.add(python)
        try registry.add()
        registry.settle()
        let steps = ["register a \(String(repeating: "é", count: 99))", "register b", "update a new", "release b"]
        for (nonce, text) in zip(UInt64(0)..., steps + ["transfer a \(bob)"]) {
            #expect(try registry.send(text, from: 0, nonce: nonce, at: 0) == nil)
            registry.settle()
        }
        for text in ["register a", "update a x", "update b x", "register A", "register", "", "transfer a 0x12"] {
            let account = text.hasPrefix("transfer") ? 1 : 2
            let reason = try #require(try registry.send(text, from: account, at: 0))
            #expect(try registry.send(text, from: account, at: 1) == reason)
        }
        #expect(try registry.receipts(at: registry.nodes[0]).map(\.logs.count) == [1, 1, 1, 1, 1])
        #expect(try registry.lookUp("a", at: registry.nodes[0], by: python) == "\(bob) new")
        #expect(try registry.lookUp("b", at: registry.nodes[0], by: python) == nil)
        #expect(registry.offences.isEmpty)
    }

    @Test("while the program is away or hangs, blocks have the other transactions", arguments: [SIGKILL, SIGSTOP])
    func away(signal: Int32) throws {
        var program = try TestProcess.python(at: socket)
        defer { program.end() }
        let registry = try Registry(validators: 1)
        let node = try registry.add(SocketApplication(name: "names", path: socket))
        registry.simulation.run(for: .milliseconds(2_100))
        // More than the failures after which the maker of a block gives up, and they pay best.
        for account in 0..<18 {
            #expect(try registry.send("register n\(account)", from: account, tip: 3_000_000_000, at: 0) == nil)
        }
        try #require(node.chain.status.pendingCount == 18)
        if signal == SIGKILL { program.end() } else { program.signal(signal) }
        #expect(try registry.send("register late", from: 19, at: 0)?.contains(socket) == true)
        #expect(try registry.send("", from: 19, to: bob, at: 0) == nil)
        registry.settle()
        #expect(try registry.receipts(at: node).count == 1)
        #expect(node.chain.status.pendingCount == 18)
        guard signal == SIGKILL else { return }
        program = try TestProcess.python(at: socket)
        registry.settle()
        #expect(try registry.lookUp("n8", at: node) == "\(DevAccounts.address(8)) ")
    }

    @Test("a node whose program is away blames nobody, and catches up")
    func catchingUp() throws {
        let registry = try Registry(validators: 1)
        try registry.add()
        let node = try registry.add(SocketApplication(name: "names", path: socket))
        registry.settle()
        try registry.send("register a hello", from: 0, at: 0)
        registry.simulation.run(for: .seconds(60))
        #expect(node.chain.status.head.number + 50 < registry.nodes[0].chain.status.head.number)
        let program = try TestProcess.python(at: socket)
        defer { program.end() }
        registry.settle()
        #expect(try registry.lookUp("a", at: node) == "\(alice) hello")
        #expect(registry.offences.isEmpty)
    }

    @Test(
        "a program that sends nonsense counts as away",
        arguments: [
            ("0000000177", "unknown frame of type 119"), ("0000000592ffffffff", "wrong length"),
            ("000000029401", "wrong length"), ("000000029501", "wrong length"), ("7fffffff81", " sent "),
            ("000000028f21", "has failed: !"), ("00000009950000000000000000", "didn't respond in time"),
        ])
    func nonsense(frame: String, reason: String) throws {
        let program = try TestProcess.answering(frame, forever: reason == "didn't respond in time", at: socket)
        defer { program.end() }
        let registry = try Registry(validators: 1)
        try registry.add(SocketApplication(name: "names", path: socket))
        let answer = try registry.send("register a", from: 0, at: 0)
        #expect(
            answer?.hasPrefix("the application names: ") == true && answer?.contains(reason) == true, "\(answer ?? "")")
    }

    @Test("JSON-RPC knows the application, and keeps the EVM for the rest")
    func methods() throws {
        let chain = try TestProcess([TestProcess.names, "dev", "--port", "0"])
        defer { chain.end() }
        let url = String(try #require(chain.nextOutput().firstMatch(of: /http:\/\/\S+/)).0)
        let address = try #require(Address(application: "names"))
        func call(_ method: String, _ parameters: String = "") throws -> String {
            try TestProcess.call(method, parameters, at: url)
        }
        func hex(_ text: String) -> String { "0x" + Hex.encode(Array(text.utf8)) }
        #expect(try call("starling_applications").contains(#"[{"name":"names","address":"\#(address)"}]"#))
        _ = try call("evm_setAutomine", "false")
        _ = try call(
            "eth_sendTransaction", #"{"from":"\#(alice)","to":"\#(address)","data":"\#(hex("register a b"))"}"#)
        let transfer = try call("eth_sendTransaction", #"{"from":"\#(alice)","to":"\#(bob)"}"#)
        _ = try call("evm_mine")
        #expect(try call("starling_query", #""names","0x61""#).contains(hex("\(alice) b")))
        #expect(try call("starling_query", #""other","0x61""#).contains("this chain has no application other"))
        #expect(try call("eth_call", #"{"to":"\#(address)"},"latest",{}"#).contains("doesn't support overrides"))
        #expect(try call("debug_traceBlockByNumber", #""0x1""#).contains("can't be traced"))
        // The transaction before it is executed again, by the application.
        let hash = try #require(transfer.firstMatch(of: /0x\w{64}/)).0
        let trace = try call("debug_traceTransaction", #""\#(hash)",{"tracer":"prestateTracer"}"#)
        let receipts = try call("eth_getBlockReceipts", #""0x1""#)
        let gas = try #require(receipts.firstMatch(of: /"gasUsed":"(\w+)"/).flatMap { UInt256(String($0.1)) })
        let price = try #require(
            receipts.firstMatch(of: /"effectiveGasPrice":"(\w+)"/).flatMap { UInt256(String($0.1)) })
        let balance = UInt256(1_000_000_000_000_000_000) &* 1_000_000 &- gas &* price
        #expect(gas > 40_000 && trace.contains(balance.hexQuantity), "\(trace)")
    }

    @Test("`app send` and `app query` on a development chain", arguments: [false, true])
    func commands(isOutside: Bool) throws {
        let program = try TestProcess.python(at: socket)
        defer { program.end() }
        let chain = try TestProcess(
            [TestProcess.names, "dev", "--port", "0"] + (isOutside ? ["--application", "names@\(socket)"] : []))
        defer { chain.end() }
        let url = String(try #require(chain.nextOutput().firstMatch(of: /http:\/\/\S+/)).0)
        func app(_ line: String) throws -> String {
            let result = try TestProcess.run(
                [TestProcess.names, "app"] + line.split(separator: " ").map(String.init) + ["--rpc", url])
            return "\(result.status) \(result.output)"
        }
        #expect(try app("send names register alice hello there").hasPrefix("0 in block 1, with "))
        #expect(try app("query names alice") == "0 \(alice) hello there\n")
        #expect(
            try app("query names alice --block 0") == "1 app: eth_call: execution reverted: alice isn't registered\n")
        #expect(try app("send names register alice").hasSuffix("reverted: alice is taken by \(alice)\n"))
        #expect(try app("send names register alice --gas 99000").hasSuffix("names: alice is taken by \(alice)\n"))
        #expect(try app("send names register bob --gas 25000").hasSuffix("names: out of gas\n"))
        #expect(try app("send other hello") == "1 app: the chain at \(url) has no application other\n")
    }

    @Test("a cluster gets the applications of its program and of its options")
    func cluster() throws {
        let program = try TestProcess.python(at: socket)
        defer { program.end() }
        let options = [
            "--nodes", "2", "--block-time", "1", "--until-block", "2", "--http.port", "0", "--datadir", folder,
        ]
        let result = try TestProcess.run(
            [TestProcess.names, "cluster"] + options + ["--", "--application", "names@\(socket)"])
        #expect(result.status == 0, "\(result.output.suffix(1000))")
        #expect(try GenesisFile.load(folder + "/genesis.json").applications == ["names"])
    }

    @Test("a node doesn't start without an application of its genesis, nor with one too many")
    func refusals() throws {
        let program = try TestProcess.python(at: socket)
        defer { program.end() }
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let file = folder + "/genesis.json"
        let new = ["genesis", "new", "--validators", "\(alice)", "--application", "votes", "--output", file]
        try #require(try TestProcess.run([TestProcess.names] + new).status == 0)
        let cases = [
            ([], "the genesis requires the application votes, which this binary doesn't include"),
            (["--application", "more@\(socket)"], "--application more: the genesis doesn't list this application"),
            (["--application", "votes@\(socket)"], "this program has only the application names"),
            (["--application", "votes@\(folder)/none"], "no plugin is listening at \(folder)/none"),
            (["--application", "votes"], "use NAME@PATH"),
        ]
        let node = ["node", "--genesis", file, "--datadir", folder, "--addr", "127.0.0.1", "--port", "0", "--no-http"]
        for (options, reason) in cases {
            let result = try TestProcess.run([TestProcess.names] + node + options)
            #expect(result.status != 0 && result.output.contains(reason), "\(result.output)")
        }
    }
}
