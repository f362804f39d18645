import StarlingJSONRPC

/// The status of a node according to its JSON-RPC.
struct PolledStatus: Sendable {
    let number: UInt64
    let hash: String
    let peers: Int
    let pending: Int
    let queued: Int
    let isSyncing: Bool
    /// The times at which the newest blocks reached the node, by hash.
    let arrivals: [String: Arrival]
    /// The timestamp of the head, in seconds since the Unix epoch.
    var timestamp: UInt64 = 0
    /// Whether the chain has an empty-block period, so that no block is due without transactions.
    var skipsEmptyBlocks: Bool = false
    /// Whether the node is a validator that may not sign.
    var isWaitingToSign: Bool = false

    var finalized: Checkpoint?

    /// The newest finalized block of a node.
    struct Checkpoint: Codable, Sendable {
        let number: UInt64
        let hash: String
    }

    struct Arrival: Sendable {
        let number: UInt64
        /// Milliseconds since the Unix epoch.
        let milliseconds: Double
        /// Whether the node sealed the block itself. Under a BFT consensus, several validators do so for the same
        /// block.
        let isSealedHere: Bool
        /// The node id of the peer that sent it; nil for a block of the node's own.
        var source: String?
    }

    /// Requests the status of a node; nil if it doesn't respond. Arrivals and finality are requested only if the head differs from
    /// that of `last`.
    static func take(_ client: RPCClient, after last: PolledStatus? = nil) async -> PolledStatus? {
        guard let status = try? await client.call("starling_status").json,
            let number = quantity(status["number"]?.string), let hash = status["hash"]?.string
        else { return nil }
        var arrivals = last?.hash == hash ? last?.arrivals ?? [:] : [:]
        let entries = last?.hash == hash ? nil : try? await client.call("starling_blockArrivals", ["0x40"]).json.array
        for entry in entries ?? [] {
            guard let hash = entry["hash"]?.string, let number = quantity(entry["number"]?.string),
                case .number(let text)? = entry["arrivalMs"], let milliseconds = Double(text)
            else { continue }
            arrivals[hash] = Arrival(
                number: number, milliseconds: milliseconds, isSealedHere: entry["sealedHere"] == .bool(true),
                source: entry["from"]?.string)
        }
        var finalized = last?.finalized
        // A chain without finality returns an error.
        if last?.hash != hash, let header = try? await client.call("eth_getHeaderByNumber", ["finalized"]).json,
            let number = quantity(header["number"]?.string), let hash = header["hash"]?.string
        {
            finalized = Checkpoint(number: number, hash: hash)
        }
        return PolledStatus(
            number: number, hash: hash, peers: Int(quantity(status["peers"]?.string) ?? 0),
            pending: Int(quantity(status["pending"]?.string) ?? 0),
            queued: Int(quantity(status["queued"]?.string) ?? 0),
            isSyncing: status["syncing"] == .bool(true), arrivals: arrivals,
            timestamp: quantity(status["timestamp"]?.string) ?? 0,
            skipsEmptyBlocks: quantity(status["emptyBlockPeriod"]?.string) != nil,
            isWaitingToSign: status["waitingToSign"] == .bool(true),
            finalized: finalized
        )
    }
}
