import StarlingBlocks
import StarlingEthCrypto
package import StarlingPrimitives
import StarlingSansIO

/// Signs the transactions of `submit` steps.
package struct Submitter: Sendable {
    enum Kind: String, CaseIterable, Sendable {
        case transfer
        /// 100 kB of incompressible call data.
        case data
        /// A contract creation that uses 6 million gas. In the simulator, three use up the time for building a block.
        case computation
        /// A loop that uses half of the block gas limit. A node may refuse it, or never mine it.
        case endless

        /// Its senders, as indices into `Submitter.senders`. Call data has four, because a pool limits each one's bytes.
        var senders: Range<Int> {
            switch self {
            case .transfer: 0..<1
            case .computation: 1..<2
            case .data: 2..<6
            case .endless: 6..<7
            }
        }
    }

    package static let senders: [Address] = keys.map(\.publicKey.address)
    /// Pays for `fund` steps.
    static let faucet: PrivateKey = DevAccounts.key(107)
    private static let keys: [PrivateKey] = (100..<107).map(DevAccounts.key)
    /// Init code that calls `ecrecover` until its gas is used up.
    private static let busyCode: [UInt8] =
        [UInt8](hex: "6001600052601b602052600160405260016060525b600060006080600060015afa50601456") ?? []
    /// `INVALID` uses up the gas at no real cost. The simulator charges virtual time for it.
    private static let simulatedBusyCode: [UInt8] = [0xfe]
    /// `JUMPDEST PUSH1 0 JUMP`
    private static let endlessCode: [UInt8] = [0x5b, 0x60, 0x00, 0x56]

    let genesis: Genesis
    let driver: Driver
    private var random: NodeRandom
    /// The next nonce of each sender.
    private(set) var nonces: [UInt64] = keys.map { _ in 0 }

    init(_ genesis: Genesis, seed: UInt64, driver: Driver) {
        self.genesis = genesis
        self.driver = driver
        random = NodeRandom(seed: seed, stream: 0x7375_626d)
    }

    static func allocations(withFaucet: Bool) -> [GenesisAllocation] {
        (senders + (withFaucet ? [faucet.publicKey.address] : [])).map {
            GenesisAllocation(
                address: $0, account: GenesisAccount(balance: UInt256(1_000_000_000_000_000_000) &* 1_000_000))
        }
    }

    /// Continues from the chain's nonces, after a reorganization has dropped transactions.
    mutating func rewind(to mined: [UInt64]) { nonces = mined }

    /// Whether a chain with these nonces lacks a transaction that should be mined.
    func hasUnmined(_ mined: [UInt64]) -> Bool {
        zip(mined, nonces).prefix(Kind.endless.senders.lowerBound).contains { $0 < $1 }
    }

    mutating func sign(_ kind: Kind, count: Int) -> [Transaction] {
        (0..<count).map { index in
            let sender = kind.senders.lowerBound + index % kind.senders.count
            defer { nonces[sender] += 1 }
            let (gas, data) = content(of: kind)
            let tip: UInt256 = genesis.config.zeroBaseFee ? 0 : 1_000_000_000
            return DynamicFeeTransaction(
                chainID: genesis.config.chainID, nonce: nonces[sender], maxPriorityFeePerGas: tip,
                maxFeePerGas: tip &* 10_000, gasLimit: gas,
                to: [.transfer, .data].contains(kind) ? Self.senders[1] : nil,
                value: .zero, data: data
            ).signed(by: Self.keys[sender])
        }
    }

    private mutating func content(of kind: Kind) -> (gas: UInt64, data: [UInt8]) {
        switch kind {
        case .transfer: return (21_000, [])
        case .computation: return (6_000_000, driver == .processes ? Self.busyCode : Self.simulatedBusyCode)
        case .endless: return (genesis.gasLimit / 2, Self.endlessCode)
        case .data:
            let words = (0..<12_500).map { _ in random.next() }
            // EIP-7623 and EIP-7976 raise the minimum price of a byte.
            let last = genesis.config.fork(number: .max, time: .max)
            let price: UInt64 = last >= .amsterdam ? 64 : last >= .prague ? 40 : 16
            return (21_000 + price * 100_000, words.withUnsafeBytes { [UInt8]($0) })
        }
    }
}
