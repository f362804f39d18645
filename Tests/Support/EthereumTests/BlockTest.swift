import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingTestVectors

/// A chain of blocks from its genesis on, some of them invalid. They are imported one after the other, as by a node.
struct BlockTest {
    let name: String
    private let json: JSONValue

    init(_ name: String, _ json: JSONValue) { (self.name, self.json) = (name, json) }

    var network: String { json["network"]?.string ?? "" }

    func run() -> TestResult {
        if let reason = reasonNotToCount { return TestResult(name, network, .uncounted(reason)) }
        do {
            return TestResult(name, network, try failure().map { .failed($0) } ?? .passed)
        } catch {
            return TestResult(name, network, .failed("\(error)"))
        }
    }

    private var reasonNotToCount: String? {
        if TestNetwork.config(network) == nil { return "the network \(network) isn't known" }
        let reasons = (json["blocks"]?.array ?? []).flatMap {
            ($0.members ?? []).filter { $0.key.hasPrefix("expectEx") }
        }
        return reasons.contains { $0.value.string == "InvalidBlockNonce" }
            ? "a block is invalid by its work alone, which isn't checked" : nil
    }

    /// What is wrong; nil if nothing is.
    private func failure() throws -> String? {
        guard var config = TestNetwork.config(network), let header = json["genesisBlockHeader"] else {
            throw TestError.block
        }
        // Chains of before the merge stay with proof of work.
        if config.terminalTotalDifficulty == nil { config.terminalTotalDifficulty = .max }
        let genesis = try Genesis(header, accounts: json["pre"], config)
        let chain = ChainStore(MemoryStore())
        let first = try GenesisState.commit(genesis, into: chain)
        guard first.hash == header["hash"]?.hash else { return "the genesis block has another hash" }
        var rules = FollowRules(config)
        rules.acceptsAnyChain = true
        let importer = ChainImporter(chain: chain, config: config, rules: rules, executor: EVMExecutor())
        for (index, item) in (json["blocks"]?.array ?? []).enumerated() {
            let isValid = item["blockHeader"] != nil
            let reason = item.members?.first { $0.key.hasPrefix("expectException") }?.value.string ?? "invalid"
            guard let bytes = item["rlp"]?.bytes, let block = try? Block(rlp: bytes) else {
                if isValid { return "block \(index) can't be decoded" }
                continue
            }
            let outcome = importer.importBlocks([block], now: Instant(unixSeconds: 1 << 33))
            if let failure = outcome.failure {
                if isValid { return "block \(index): \(failure.error.reason)" }
                if case .execution(.executorFailed(let why)) = failure.error.reason { return "block \(index): \(why)" }
            } else if !isValid {
                return "block \(index) must be refused: \(reason)"
            }
        }
        let head = try chain.head()
        return head?.hash == json["lastblockhash"]?.hash ? nil : "the head is block \(head?.number ?? 0), another one"
    }
}

extension JSONValue {
    fileprivate var hash: Hash32? { string.flatMap { Hash32(hex: $0) } }
}

extension Genesis {
    fileprivate init(_ header: JSONValue, accounts: JSONValue?, _ config: ChainConfig) throws {
        guard let gasLimit = header["gasLimit"]?.uint64, let difficulty = header["difficulty"]?.number,
            let time = header["timestamp"]?.uint64, let extraData = header["extraData"]?.bytes,
            let nonce = header["nonce"]?.uint64, let mixHash = header["mixHash"]?.hash
        else { throw TestError.environment }
        self.init(config: config, gasLimit: gasLimit, difficulty: difficulty)
        timestamp = time
        self.extraData = extraData
        self.nonce = nonce
        self.mixHash = mixHash
        coinbase = header["coinbase"]?.string.flatMap { Address(hex: $0) } ?? .zero
        gasUsed = header["gasUsed"]?.uint64 ?? 0
        parentHash = header["parentHash"]?.hash ?? .zero
        baseFeePerGas = header["baseFeePerGas"]?.number
        excessBlobGas = header["excessBlobGas"]?.uint64
        blobGasUsed = header["blobGasUsed"]?.uint64
        slotNumber = header["slotNumber"]?.uint64
        setAlloc(try (accounts?.members ?? []).map { name, account in try GenesisAllocation(name, account) })
    }
}

extension GenesisAllocation {
    fileprivate init(_ name: String, _ json: JSONValue) throws {
        guard let address = Address(hex: name), let nonce = json["nonce"]?.uint64,
            let balance = json["balance"]?.number, let code = json["code"]?.bytes
        else { throw TestError.account(name) }
        var account = GenesisAccount(balance: balance, nonce: nonce, code: code)
        for (slot, value) in json["storage"]?.members ?? [] {
            guard let slot = UInt256(slot), let value = value.number else { throw TestError.account(name) }
            account.storage[slot.bigEndian] = value.bigEndian
        }
        self.init(address: address, account: account)
    }
}
