import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingPrimitives

/// Contracts executed, beside revm and go-ethereum where their programs are given (`EVMPeers`).
///
/// Each EVM gets the same code and input twice, with one round and with many; the difference is what the rounds take.
enum EVMFigures {
    static let group = "evm"
    static let gasLimit: UInt64 = 1 << 60
    /// What our many rounds take, in nanoseconds.
    private static let span = 50e6

    static func all() throws -> [Figure] {
        let peers = EVMPeers()
        defer { peers.removeFiles() }
        return try EVMWorkload.all().flatMap { try figures($0, peers) }
    }

    private static func figures(_ workload: EVMWorkload, _ peers: EVMPeers) throws -> [Figure] {
        progress(workload.name)
        try peers.prepare(workload)
        let machine = try OwnMachine(workload)
        var rounds = 1
        while true {
            let taken = try machine.time(rounds: rounds)
            if taken > span / 20 {
                rounds = max(2, Int(Double(rounds) * span / taken))
                break
            }
            rounds *= 4
        }
        var (own, revm, geth) = (Timing(), Timing(), Timing())
        let count = Double((rounds - 1) * workload.countPerRound)
        for _ in 0..<3 {
            own.samples.append((try machine.time(rounds: rounds) - machine.time(rounds: 1)) / count)
            let inputs = [workload.input(rounds: 1), workload.input(rounds: rounds)]
            if workload.isInRevm, let times = try peers.revm(inputs) {
                revm.samples.append((times[1] - times[0]) / count)
            }
            if workload.isInGeth, let start = try peers.geth(inputs[0]), let whole = try peers.geth(inputs[1]) {
                geth.samples.append((whole - start) / count)
            }
        }
        let unit = own.median > 10_000 ? "us" : "ns"
        var figures: [Figure] = []
        if !revm.samples.isEmpty {
            figures.append(
                Figure(group, workload.name, own, besides: "revm", revm, unit: unit, goal: .ratio(1 / 1.5)))
        }
        if !geth.samples.isEmpty {
            let name = figures.isEmpty ? workload.name : "\(workload.name), go-ethereum"
            figures.append(Figure(group, name, own, besides: "go-ethereum", geth, unit: unit, goal: .ratio(1)))
        }
        return figures.isEmpty ? [Figure(group, workload.name, own, unit: unit)] : figures
    }
}

/// Our EVM with the accounts of a workload.
private struct OwnMachine {
    private let workload: EVMWorkload
    private let state: WorldState
    private let context: BlockContext
    private let config: ChainConfig

    init(_ workload: EVMWorkload) throws {
        self.workload = workload
        var state = WorldState()
        try state.setAccount(Account(), at: EVMWorkload.sender)
        for (address, contract) in workload.accounts {
            try state.setAccount(Account(nonce: 1), at: address)
            try state.setCode(contract.code, of: address)
            for (slot, value) in contract.slots { try state.setSlot(slot, of: address, to: value) }
        }
        self.state = state
        var config = ChainConfig(chainID: 1)
        for block in [
            \ChainConfig.homesteadBlock, \.eip150Block, \.eip155Block, \.eip158Block, \.byzantiumBlock,
            \.constantinopleBlock, \.petersburgBlock, \.istanbulBlock, \.berlinBlock, \.londonBlock,
        ] { config[keyPath: block] = 0 }
        config.terminalTotalDifficulty = .zero
        for time in [\ChainConfig.shanghaiTime, \.cancunTime, \.pragueTime, \.osakaTime] { config[keyPath: time] = 0 }
        self.config = config
        var context = BlockContext(
            number: 1, timestamp: 1, gasLimit: EVMFigures.gasLimit, baseFee: .zero, author: Address())
        context.randomness = Hash32()
        context.excessBlobGas = 0
        self.context = context
    }

    /// The CPU time of a transaction with so many rounds.
    func time(rounds: Int) throws -> Double {
        let transaction = LegacyTransaction(
            nonce: 0, gasPrice: .zero, gasLimit: EVMFigures.gasLimit, to: EVMWorkload.contract, value: .zero,
            data: workload.input(rounds: rounds)
        ).signed(by: DevAccounts.key(0), chainID: 1)
        var state = state
        let start = Clock.thread
        let result = try EVMExecutor().execute(
            RecoveredTransaction(transaction, sender: EVMWorkload.sender), on: &state, in: context, gasUsed: 0,
            config: config)
        let taken = Clock.thread - start
        guard case .returned = result.ending else {
            throw BenchFailure.unexpected("\(workload.name): \(result.ending)")
        }
        return taken
    }
}
