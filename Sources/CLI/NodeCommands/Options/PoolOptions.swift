import ArgumentParser
import StarlingCommandSupport
import StarlingGossip
import StarlingPrimitives

/// The options of the transaction pool, named as in go-ethereum.
struct PoolOptions: ParsableArguments {
    @Option(
        "txpool.accountslots", value: "count",
        help: "Number of pool slots guaranteed to each account, even if other transactions pay more.")
    var accountSlots = PoolLimits().slotsPerSender

    @Option("txpool.globalslots", value: "count", help: "Maximum number of transactions in the pool.")
    var globalSlots = PoolLimits().maxCount

    @Option(
        "txpool.accountqueue", value: "count",
        help: "Maximum number of queued transactions per account, which wait for an earlier nonce. "
            + "Default: \(PoolLimits().maxQueuedPerSender), or --txpool.accountslots if that is more.")
    var accountQueue: Int?

    @Option("txpool.globalqueue", value: "count", help: "Maximum number of queued transactions of all accounts.")
    var globalQueue = PoolLimits().maxQueued

    @Option(
        "txpool.pricelimit", "miner.gasprice", value: "wei",
        help:
            "Minimum priority fee in wei; with 0, transactions may be free. The default doesn't apply while the base fee "
            + "is 0.")
    var priceLimit: UInt64 = 1

    @Option(
        "blob-verifier", value: "path",
        help:
            "Unix socket of an external plugin that verifies blobs instead of the node, such as Examples/blob-verifier.",
        completion: .file())
    var blobVerifier: String?

    /// The valid range of the slot and queue counts. The pool's memory is bounded in bytes in any case.
    private static let range = 1...1_000_000

    func validate() throws {
        let numbers = [
            ("accountslots", accountSlots), ("globalslots", globalSlots), ("accountqueue", accountQueue ?? 1),
            ("globalqueue", globalQueue),
        ]
        if let (name, _) = numbers.first(where: { !Self.range.contains($0.1) }) {
            throw ValidationError("--txpool.\(name) must be 1 to \(Self.range.upperBound)")
        }
    }

    var limits: PoolLimits {
        var limits = PoolLimits(
            accountSlots: accountSlots, globalSlots: globalSlots, accountQueue: accountQueue, globalQueue: globalQueue)
        limits.minTip = UInt256(priceLimit)
        return limits
    }
}

extension NodeCommand {
    var poolLimits: PoolLimits {
        var limits = pool.limits
        limits.retainsBlobs = clusterMember != nil
        return limits
    }
}
