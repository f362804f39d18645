import Chain
import EthCrypto
package import Primitives
import SansIO

/// Signs the transactions of a `Combination`.
package struct CombinationLoad {
    /// The accounts whose transactions must be mined: one for transfers, one for computation, and the rest for call data.
    package static let senders: [Address] = keys.map(\.publicKey.address)
    private static let keys: [PrivateKey] = (0..<6).map(DevAccounts.key)
    /// Init code that calls `ecrecover` until its gas is used up.
    private static let busyCode: [UInt8] =
        [UInt8](hex: "6001600052601b602052600160405260016060525b600060006080600060015afa50601456") ?? []
    /// `INVALID` uses up the gas at no real cost. `SlowExecutor` charges virtual time for it.
    private static let simulatedBusyCode: [UInt8] = [0xfe]
    /// `JUMPDEST PUSH1 0 JUMP`
    private static let endlessCode: [UInt8] = [0x5b, 0x60, 0x00, 0x56]

    private let network: CombinationNetwork
    private let onProcesses: Bool
    /// The next nonce of each sender.
    private(set) var nonces: [UInt64] = keys.map { _ in 0 }

    init(_ network: CombinationNetwork, onProcesses: Bool) {
        self.network = network
        self.onProcesses = onProcesses
    }

    mutating func transfer() -> Transaction { next(from: 0, gas: 21_000, to: Self.senders[1], data: []) }

    /// Returns the initial backlog: 24 expensive contract creations with `slowExecution`, and 8 MB of incompressible
    /// call data with `largeBlocks`.
    mutating func backlog() -> [Transaction] {
        var random = NodeRandom(seed: network.combination.seed, stream: 0x6c6f_6164)
        var transactions = computation(count: 24)
        for index in 0..<80 where network.has(.largeBlocks) {
            let words: [UInt64] = (0..<12_500).map { _ in random.next() }
            let data = words.withUnsafeBytes { [UInt8]($0) }
            transactions.append(
                next(from: 2 + index % 4, gas: 21_000 + 16 * UInt64(data.count), to: Self.senders[0], data: data))
        }
        return transactions
    }

    /// Returns expensive contract creations; none without `slowExecution`. In the simulator, three use up the time
    /// limit for building a block.
    mutating func computation(count: Int) -> [Transaction] {
        guard network.has(.slowExecution) else { return [] }
        let code = onProcesses ? Self.busyCode : Self.simulatedBusyCode
        return (0..<count).map { _ in next(from: 1, gas: 6_000_000, to: nil, data: code) }
    }

    /// A transaction that loops until it has used half of the block gas limit. It has a sender of its own.
    var endless: Transaction {
        sign(
            by: DevAccounts.key(Self.keys.count), nonce: 0, gas: network.genesis.gasLimit / 2, to: nil,
            data: Self.endlessCode)
    }

    private mutating func next(from sender: Int, gas: UInt64, to recipient: Address?, data: [UInt8]) -> Transaction {
        defer { nonces[sender] += 1 }
        return sign(by: Self.keys[sender], nonce: nonces[sender], gas: gas, to: recipient, data: data)
    }

    private func sign(by key: PrivateKey, nonce: UInt64, gas: UInt64, to recipient: Address?, data: [UInt8])
        -> Transaction
    {
        let tip: UInt256 = network.has(.freeGas) ? 0 : 1_000_000_000
        return DynamicFeeTransaction(
            chainID: ScenarioNetwork.chainID, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: tip &* 100,
            gasLimit: gas,
            to: recipient, value: .zero, data: data
        ).signed(by: key)
    }
}
