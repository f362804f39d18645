import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingPrimitives
import StarlingRLP
import StarlingTestVectors

/// A state test: accounts, and a transaction with some choices of data, gas and value. For each fork and choice it says what the state
/// is afterwards.
struct StateTest {
    let name: String
    private let json: JSONValue

    init(_ name: String, _ json: JSONValue) { (self.name, self.json) = (name, json) }

    /// The forks that the test has results for.
    var forks: [String] { (json["post"]?.members ?? []).map(\.key) }

    /// Runs the choices of one fork.
    ///
    /// - Parameter only: nil for all of them.
    func run(_ fork: String, only: String?, traces: Bool) -> [TestResult] {
        guard let config = TestNetwork.config(fork) else {
            return [TestResult(name, fork, .uncounted("the fork isn't known"))]
        }
        let results = json["post"]?[fork]?.array ?? []
        do {
            let state = try WorldState(accounts: json["pre"])
            return results.compactMap { post in
                let choice = Choice(post["indexes"])
                let name = "\(name)[d\(choice.data) g\(choice.gas) v\(choice.value)]"
                if let only, !name.contains(only) { return nil }
                let verdict: Verdict
                do {
                    let found = try execute(post, choice, on: state, config, traces: traces)
                    verdict = found.map { .failed($0) } ?? .passed
                } catch {
                    verdict = .failed("the test can't be read: \(error)")
                }
                return TestResult(name, fork, verdict)
            }
        } catch {
            return [TestResult(name, fork, .failed("the accounts can't be read: \(error)"))]
        }
    }

    /// - Returns: what is wrong; nil if nothing is.
    private func execute(
        _ post: JSONValue, _ choice: Choice, on start: WorldState, _ config: ChainConfig,
        traces: Bool
    ) throws -> String? {
        var state = start
        var context = try context(config)
        // As in all clients' runners, the hash of a block is that of its decimal number.
        for number in context.number - min(context.number, 256)...context.number {
            context.number = number
            context.parentHash = number == 0 ? .zero : Keccak256.hash(String(number - 1).utf8)
            state.enter(context)
        }
        let fork = config.fork(number: context.number, time: context.timestamp)
        let mustFail = post["expectException"]?.string
        var options = EVMExecutor.Options()
        if traces { options.tracer = StepPrinter() }
        var logs: [Log] = []
        do throws(ExecutionError) {
            let transaction = try transaction(post, choice, config, fork)
            if transaction.transaction.blobGas / GasRules.gasPerBlob
                > BlobGas.parameters(at: context.timestamp, config: config)?.max ?? 0
            {
                throw .invalidTransaction(.invalidBlobHashes)
            }
            logs = try EVMExecutor().apply(
                transaction, on: &state, in: context, gasUsed: 0, config: config, options: options
            ).logs
            if let mustFail { return "the transaction must be refused: \(mustFail)" }
        } catch {
            if case .executorFailed = error { return "\(error)" }
            if mustFail == nil, post["txbytes"] != nil { return "refused: \(error)" }
        }
        // A reward of zero, which touches the account.
        try state.add(.zero, to: context.author)
        state.finishTransaction(removingEmpty: fork >= .spuriousDragon)
        let root = try state.root()
        if let expected = post["hash"]?.string, root != Hash32(hex: expected) {
            return "state root \(root.hex.prefix(8)), not \(expected.dropFirst(2).prefix(8))"
        }
        var writer = RLPWriter()
        writer.write(list: logs)
        if let expected = post["logs"]?.string, Keccak256.hash(writer.bytes) != Hash32(hex: expected) {
            return "the \(logs.count) logs have another hash"
        }
        return nil
    }

    private func context(_ config: ChainConfig) throws -> BlockContext {
        let environment = json["env"]
        guard let number = environment?["currentNumber"]?.uint64, let time = environment?["currentTimestamp"]?.uint64,
            let gasLimit = environment?["currentGasLimit"]?.uint64,
            let author = environment?["currentCoinbase"]?.string.flatMap({ Address(hex: $0) })
        else { throw TestError.environment }
        let isLondon = config.isActive(.london, number: number, time: time)
        var context = BlockContext(
            number: number, timestamp: time, gasLimit: gasLimit,
            baseFee: isLondon ? environment?["currentBaseFee"]?.number ?? 10 : nil, author: author)
        context.difficulty = environment?["currentDifficulty"]?.number ?? .zero
        if isLondon { context.randomness = environment?["currentRandom"]?.number?.bigEndian }
        if config.isActive(.cancun, number: number, time: time) {
            context.excessBlobGas = environment?["currentExcessBlobGas"]?.uint64 ?? 0
        }
        return context
    }

    private func transaction(
        _ post: JSONValue, _ choice: Choice, _ config: ChainConfig, _ fork: Fork
    ) throws(ExecutionError) -> RecoveredTransaction {
        if let bytes = post["txbytes"]?.bytes {
            let transaction: Transaction
            do throws(RLPError) { transaction = try Transaction(encoded: bytes) } catch { throw .refused("\(error)") }
            return try RecoveredTransaction(recovering: transaction, at: fork)
        }
        // Only tests of before Berlin lack the encoding.
        let fields = json["transaction"]
        guard let nonce = fields?["nonce"]?.uint64, let price = fields?["gasPrice"]?.number,
            let gasLimit = fields?["gasLimit"]?[choice.gas]?.uint64, let data = fields?["data"]?[choice.data]?.bytes,
            let value = fields?["value"]?[choice.value]?.number,
            let key = fields?["secretKey"]?.bytes.flatMap({ try? PrivateKey($0) })
        else { throw .refused("a field has no value") }
        let transaction = LegacyTransaction(
            nonce: nonce, gasPrice: price, gasLimit: gasLimit, to: fields?["to"]?.string.flatMap { Address(hex: $0) },
            value: value, data: data)
        return RecoveredTransaction(transaction.signed(by: key, chainID: nil), sender: key.publicKey.address)
    }
}

/// Which of the transaction's data, gas limits and values.
private struct Choice {
    let data: Int
    let gas: Int
    let value: Int

    init(_ json: JSONValue?) {
        func index(_ name: String) -> Int { Int(json?[name]?.uint64 ?? 0) }
        (data, gas, value) = (index("data"), index("gas"), index("value"))
    }
}

enum TestError: Error { case environment, account(String), block }

extension JSONValue {
    /// A number of up to 256 bits; nothing at all is zero.
    var number: UInt256? {
        guard let string else { return uint64.map { UInt256($0) } }
        return string == "0x" || string.isEmpty ? .zero : UInt256(string)
    }
}

extension WorldState {
    /// The accounts of a test, as if they had always been there.
    init(accounts: JSONValue?) throws {
        self.init()
        for (name, account) in accounts?.members ?? [] {
            guard let address = Address(hex: name), let nonce = account["nonce"]?.uint64,
                let balance = account["balance"]?.number, let code = account["code"]?.bytes
            else { throw TestError.account(name) }
            try setAccount(Account(nonce: nonce, balance: balance), at: address)
            if !code.isEmpty { try setCode(code, of: address) }
            for (slot, value) in account["storage"]?.members ?? [] {
                guard let slot = UInt256(slot), let value = value.number else { throw TestError.account(name) }
                try setSlot(slot.bigEndian, of: address, to: value)
            }
        }
        _ = try root()
    }
}
