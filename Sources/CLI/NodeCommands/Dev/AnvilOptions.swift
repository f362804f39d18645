import ArgumentParser
import StarlingBlocks
import StarlingCommandSupport
import StarlingPrimitives

/// The options with which test frameworks launch anvil.
struct AnvilOptions: ParsableArguments {
    private static let maxSlots: UInt64 = 1_000_000

    @Option("balance", value: "ether", help: "Balance of each of the mnemonic's accounts. Default: 10000.")
    var balance: UInt64?

    @Option(
        "derivation-path", value: "path",
        help: "BIP-32 path of the mnemonic's accounts, without their index. Default: m/44'/60'/0'/0.")
    var derivationPath: String?

    @Option(
        "block-base-fee-per-gas", "base-fee", value: "wei", help: "Base fee of the genesis block. Default: 1 gwei.")
    var baseFee: UInt64?

    @Option("gas-price", value: "wei", help: "Lowest gas price to accept. From London on, only 0 is possible.")
    var gasPrice: UInt64?

    @Option(
        "slots-in-an-epoch", value: "blocks",
        help: "Finality lag: 'safe' trails the head by this many blocks, and 'finalized' by twice as many. Default: 0.")
    var safeDepth: UInt64 = 0

    // These only limit anvil's memory, or enable what is always available here.
    @Option(name: .customLong("prune-history"), defaultAsFlag: 0, help: .private) var prunedHistory: UInt64?
    @Option(name: .customLong("transaction-block-keeper"), help: .private) var keptBlocks: UInt64?
    @Flag(name: [.customLong("steps-tracing"), .customLong("tracing")], help: .private) var tracesSteps: Bool = false

    /// The options that were given, and have no effect.
    var ignored: [String] {
        let all: [(name: String, isGiven: Bool)] = [
            ("--prune-history", prunedHistory != nil), ("--transaction-block-keeper", keptBlocks != nil),
            ("--steps-tracing", tracesSteps),
        ]
        return all.filter(\.isGiven).map(\.name)
    }

    func validate() throws {
        guard safeDepth <= Self.maxSlots else {
            throw ValidationError("--slots-in-an-epoch: choose a number from 0 to \(Self.maxSlots)")
        }
    }

    /// Sets the base fee, and refuses a fee option that the chain's rules can't honour.
    func apply(to genesis: inout Genesis) throws(ValidationError) {
        let hasBaseFee: Bool = genesis.config.isLondon(0)
        guard gasPrice ?? 0 == 0 || !hasBaseFee else {
            throw ValidationError("--gas-price: from London on, the base fee is the lowest price; use --base-fee")
        }
        guard baseFee ?? 0 == 0 || hasBaseFee else {
            throw ValidationError("--base-fee: blocks have no base fee before London; use --gas-price")
        }
        if let baseFee, hasBaseFee { genesis.baseFeePerGas = UInt256(baseFee) }
    }
}
