import StarlingBlocks
import StarlingEngines
import StarlingEthNode
import StarlingExecution
import StarlingGenesis
import StarlingGossip
import StarlingPrimitives

/// An `EthConfiguration` without its consensus engine, which the caller recreates from the genesis and the validator key.
struct RecordedChain {
    /// The handling of blob transactions.
    private enum Blobs: UInt8, Field {
        case refused, verified, built
    }

    let genesis: Genesis
    private let networkID: UInt64
    private let executes: Bool
    /// Whether block building has a time limit.
    private let isTimed: Bool
    private let blobs: Blobs
    private let trust: TrustSource?
    private let sync: SyncMode
    private let history: UInt64?
    private let stateHistory: UInt64
    private let newestEth: UInt64?
    /// 0 for the default.
    private let targetGasLimit: UInt64
    /// `RecordedHost` serializes `pool.retainsBlobs` separately, because older recordings lack it.
    var pool: PoolLimits
    private let hasPrivateTransactions: Bool
    /// `RecordedHost` serializes this separately, because older recordings lack it.
    var allowedSenders: [Address]?

    /// - Parameter isBuildDeadlinePassed: returns whether the time limit for building a block has expired.
    func configuration(_ consensus: any ConsensusDriver, isBuildDeadlinePassed: @escaping @Sendable () -> Bool)
        -> EthConfiguration
    {
        var executor = EVMExecutor()
        if isTimed { executor.timer = { _ in isBuildDeadlinePassed } }
        var chain = EthConfiguration(
            genesis: genesis, networkID: networkID, consensus: consensus, executor: executes ? executor : nil)
        if blobs == .refused { chain.blobVerifier = nil }
        chain.buildsWithBlobs = blobs == .built
        (chain.trust, chain.sync, chain.history, chain.stateHistory) = (trust, sync, history, stateHistory)
        (chain.newestEth, chain.pool) = (newestEth, pool)
        chain.chosenGasLimit = targetGasLimit == 0 ? nil : targetGasLimit
        chain.hasPrivateTransactions = hasPrivateTransactions
        chain.allowedSenders = allowedSenders.map(Set.init)
        return chain
    }
}

extension RecordedChain: Field {
    /// - Throws: if a replay couldn't reconstruct the configuration.
    init(_ chain: EthConfiguration) throws(RecordingError) {
        // A replay can construct only the built-in executor, and no wrapper around it.
        if let executor = chain.executor, !(executor is EVMExecutor) {
            throw .unrecordable("the executor \(type(of: executor))")
        }
        guard chain.pool.isPublic else { throw .unrecordable("the pool of a development chain") }
        if let verifier = chain.blobVerifier, !(verifier is KZGVerifier) {
            throw .unrecordable("the blob verifier \(type(of: verifier))")
        }
        guard Self.parse(GenesisFile.json(chain.genesis)) == chain.genesis else {
            throw .unrecordable("a genesis that no genesis file can express")
        }
        self.init(
            genesis: chain.genesis, networkID: chain.networkID, executes: chain.executor != nil,
            isTimed: (chain.executor as? EVMExecutor)?.timer != nil,
            blobs: chain.blobVerifier == nil ? .refused : chain.buildsWithBlobs ? .built : .verified,
            trust: chain.trust,
            sync: chain.sync, history: chain.history, stateHistory: chain.stateHistory, newestEth: chain.newestEth,
            targetGasLimit: chain.chosenGasLimit.map { max($0, 1) } ?? 0, pool: chain.pool,
            hasPrivateTransactions: chain.hasPrivateTransactions, allowedSenders: chain.allowedSenders?.sorted())
    }

    private static func parse(_ json: String) -> Genesis? { try? GenesisFile.parse(Array(json.utf8), file: "").genesis }

    func write(to out: FieldWriter) {
        out.put(GenesisFile.json(genesis)).put(networkID).put(executes).put(isTimed).put(blobs).put(trust)
        out.put(sync).put(history).put(stateHistory).put(newestEth).put(targetGasLimit).put(pool)
        out.put(hasPrivateTransactions)
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(
            genesis: required(parse(fields.take())), networkID: fields.take(), executes: fields.take(),
            isTimed: fields.take(), blobs: fields.take(), trust: fields.take(TrustSource?.self),
            sync: fields.take(), history: fields.take(UInt64?.self), stateHistory: fields.take(),
            newestEth: fields.take(UInt64?.self), targetGasLimit: fields.take(), pool: fields.take(),
            hasPrivateTransactions: fields.take())
    }
}

extension SyncMode: Field {}

extension TrustSource: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .nobody: out.byte(0)
        case .block(let hash): out.byte(1).put(hash)
        case .peers: out.byte(2)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: .nobody
        case 1: try .block(fields.take())
        case 2: .peers
        default: throw MalformedField()
        }
    }
}

extension PoolLimits: Field {
    private static var counts: [WritableKeyPath<Self, Int>] {
        [
            \.maxCount, \.maxBytes, \.maxBlobBytes, \.maxBlobTransactionsPerSender, \.maxPerSender, \.maxBytesPerSender,
            \.slotsPerSender, \.slotBytesPerSender, \.maxEvictions, \.maxQueued, \.maxQueuedPerSender,
            \.unchecked.maxCount,
            \.unchecked.maxBytes, \.unchecked.burstBytes, \.unchecked.bytesPerSecond,
        ]
    }

    func write(to out: FieldWriter) {
        for count in Self.counts { out.put(self[keyPath: count]) }
        out.put(priceBump).put(blobPriceBump).put(minTip)
        out.put(queuedLifetime).put(blockedLifetime).put(unchecked.lifetime)
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        var pool = Self()
        for count in counts { pool[keyPath: count] = try fields.take(Int.self) }
        (pool.priceBump, pool.blobPriceBump, pool.minTip) = try (fields.take(), fields.take(), fields.take())
        (pool.queuedLifetime, pool.blockedLifetime, pool.unchecked.lifetime) = try (
            fields.take(), fields.take(), fields.take()
        )
        return pool
    }
}
