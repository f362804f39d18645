import StarlingBlocks
import StarlingEthCrypto
package import StarlingKeyValue
package import StarlingPrimitives
package import StarlingSansIO

/// Diagnoses why a node has stalled. It returns one warning for each cause, and repeats it every five minutes while the
/// cause lasts, or hourly for a credential that is about to expire.
package struct Standstill: Sendable {
    /// The node state on which the diagnosis is based.
    package struct Facts: Sendable {
        /// The number of peers.
        package var peerCount = 0
        /// The number of configured bootnodes and static nodes.
        package var givenNodes = 0
        /// Whether DNS discovery or local network discovery is enabled.
        package var usesDNS = false
        /// The reasons why recently tried nodes didn't become peers, each with its number of nodes. A reason completes
        /// a sentence such as "3 were …".
        package var obstacles: [(reason: String, count: Int)] = []
        /// The remedy for the first of `obstacles`.
        package var obstacleRemedy: String?
        /// The causes in this node's configuration, machine or proxy that prevent connections, each with its remedy.
        package var localCauses: [String] = []
        /// The number of the head.
        package var headNumber: UInt64 = 0
        /// The timestamp of the head, in seconds of Unix time.
        package var headTimestamp: UInt64 = 0
        /// The current time, in seconds of Unix time.
        package var unixTime: UInt64 = 0
        /// Whether blocks are being downloaded, or their execution is behind.
        package var isSyncing = false
        /// The time between blocks in seconds; nil if the rules don't define it.
        package var period: UInt64?
        /// The time between blocks in seconds while no transaction waits, or 0 for no limit; nil if it is `period`.
        package var emptyBlockPeriod: UInt64?
        /// With an `emptyBlockPeriod`, the Unix time since which a transaction has waited for a block; nil if none does.
        package var transactionsSince: UInt64?
        /// When this node's credential expires, in seconds of Unix time.
        package var credentialExpiry: UInt64?
        /// The account with which this node produces blocks; nil if it produces none.
        package var sealer: Address?
        /// The signers after the head; nil if they aren't known.
        package var signers: Signers?
        /// A hard fork that other nodes advertise and this node's configuration lacks.
        package var unknownFork: UnknownFork?
        /// The fork that `unknownFork` probably is; nil if this binary doesn't implement it.
        var likelyFork: Fork?
        /// Other nodes' fork ID, if no single fork explains how it differs from this node's (see `ForkWatch`).
        var unexplainedForkID: ForkID?
        /// The sync target or one of its ancestors, if no peer has that block.
        package var unknownBlock: Hash32?
        /// The warning about local transactions that blocks keep leaving out; nil if there are none.
        package var stalledTransactions: String?
        /// The warning about a stage of the sync without progress; nil if there is none.
        package var stalledSync: String?
        /// The warning of a validator that may not sign (see `SigningGate`); nil if there is none.
        package var awaitedEvidence: String?
        /// The only enabled discovery version, such as `discv5`; nil if all or none are enabled.
        package var onlyDiscovery: String?
        /// Why the database can't be written; nil if it can.
        package var storeFailure: StorageError?
        /// The IP address that this node announces, and the addresses of its peers and of recently dialed nodes.
        package var addresses: (own: IPAddress?, others: [IPAddress]) = (nil, [])

        package init() {}
    }

    /// The signers or validators of a chain.
    package struct Signers: Sendable {
        /// The number of signers.
        package var count: Int
        /// Whether this node is one of them.
        package var includesSealer: Bool
        /// The signers that may seal the next block.
        package var next: [Address]
        /// The minimum number of signers that must be running for the chain to advance.
        package var needed: Int
    }

    private enum Cause: CaseIterable {
        case storeFailure, unknownFork, noPeers, unknownBlock, noSigner, futureHead, noBlocks, unreachableAddress,
            stalledTransactions, stalledSync, credentialExpiring, credentialExpired, awaitedEvidence
    }

    private struct State {
        var since: Instant
        var silentUntil: Instant?
    }

    /// Part of the warning of a node whose key isn't in the validator set. Simulations match it during a key rotation.
    package static let awaitsVote: String = "so this node seals nothing until they vote it in"
    private static let gracePeriod = Duration.seconds(60)
    private static let repeatInterval = Duration.seconds(300)
    /// The maximum difference between a valid timestamp and the clock, in seconds.
    private static let futureSeconds: UInt64 = 15
    private static let secondsPerDay: UInt64 = 86_400
    /// How long before its expiry a credential causes warnings, in seconds.
    private static let credentialNotice: UInt64 = 14 * secondsPerDay
    /// The time in seconds by which a genesis block may be ahead of the clock, to schedule the launch of a network.
    private static let maxLaunchDelay: UInt64 = 90 * secondsPerDay

    private var states: [Cause: State] = [:]
    private var head: (number: UInt64, timestamp: UInt64)?
    private var headSince: Instant?

    package init() {}

    /// The warnings that are due now.
    package mutating func warnings(_ facts: Facts, now: Instant) -> [String] {
        if head.map({ $0 != (facts.headNumber, facts.headTimestamp) }) ?? true {
            head = (facts.headNumber, facts.headTimestamp)
            headSince = now
            // The warning includes the head's number, so it is repeated once the head has been unchanged for 5 s.
            states[.awaitedEvidence]?.silentUntil = now + .seconds(5)
        }
        // No block is due before the head's timestamp.
        if facts.headTimestamp > facts.unixTime { headSince = now }
        var warnings: [String] = []
        for cause in Cause.allCases {
            guard let text = text(of: cause, facts, now: now) else {
                states[cause] = nil
                continue
            }
            var state = states[cause] ?? State(since: now)
            let isDue = state.silentUntil.map { $0 <= now } ?? (now - state.since >= gracePeriod(for: cause))
            if isDue {
                warnings.append(text)
                state.silentUntil = now + (cause == .credentialExpiring ? .seconds(3_600) : Self.repeatInterval)
            }
            states[cause] = state
        }
        return warnings
    }

    private func gracePeriod(for cause: Cause) -> Duration {
        switch cause {
        case .noPeers: Self.gracePeriod
        // The first peer that connects may still deliver the block.
        case .unknownBlock: .seconds(30)
        case .storeFailure, .unknownFork, .noSigner, .futureHead, .noBlocks, .unreachableAddress, .stalledTransactions,
            .stalledSync, .credentialExpiring, .credentialExpired, .awaitedEvidence:
            .zero
        }
    }

    private func text(of cause: Cause, _ facts: Facts, now: Instant) -> String? {
        switch cause {
        case .storeFailure:
            facts.storeFailure.map { "the chain has stalled because the database can't be written: \($0)" }
        case .unknownFork: facts.forkWarning
        case .awaitedEvidence: facts.awaitedEvidence
        case .noPeers: noPeers(facts)
        case .unknownBlock: unknownBlock(facts)
        case .noSigner: noSigner(facts)
        case .futureHead: futureHead(facts)
        case .noBlocks: noBlocks(facts, now: now)
        case .unreachableAddress: unreachableAddress(facts)
        case .stalledTransactions: facts.stalledTransactions
        // Without peers, `noPeers` gives a more detailed warning.
        case .stalledSync: facts.peerCount > 0 ? facts.stalledSync : nil
        case .credentialExpiring: credential(facts, isExpired: false)
        case .credentialExpired: credential(facts, isExpired: true)
        }
    }

    private func credential(_ facts: Facts, isExpired: Bool) -> String? {
        guard let expiry = facts.credentialExpiry, (expiry <= facts.unixTime) == isExpired,
            isExpired || expiry - facts.unixTime <= Self.credentialNotice
        else { return nil }
        return "this node's credential \(isExpired ? "expired" : "expires") on \(UnixDate(expiry)), and from then on "
            + "peers that require one refuse this node: get a new one, and restart with it as --credential"
    }

    private func noPeers(_ facts: Facts) -> String? {
        // The only signer of a chain needs no peers.
        let isAlone = facts.givenNodes == 0 && facts.signers.map { $0.count == 1 && $0.includesSealer } ?? false
        guard facts.peerCount == 0, !isAlone else { return nil }
        let reasons = facts.obstacles.prefix(5).map { "\($0.count) \($0.count == 1 ? "was" : "were") \($0.reason)" }
        let tried = "the nodes tried in the last 5 minutes " + reasons.joined(separator: ", ")
        guard facts.localCauses.isEmpty else {
            return "no peers: " + facts.localCauses.joined(separator: ". Also, ")
                + (reasons.isEmpty ? "" : ". Of \(tried)")
        }
        guard facts.givenNodes > 0 || facts.usesDNS else {
            return "no peers: no nodes are configured; add some with --bootnodes, --staticnodes or --dns"
        }
        let nodes =
            switch facts.givenNodes {
            case 0: "none of the nodes from DNS discovery is"
            case 1: "the configured node isn't"
            default: "none of the \(facts.givenNodes) configured nodes is"
            }
        return "no peers: \(nodes) connected; "
            + (reasons.isEmpty
                ? "no node has responded recently. Check that they are running, "
                    + "that firewalls allow UDP, and that this machine's clock is correct."
                    + (facts.onlyDiscovery.map { " If they don't support \($0), use --discovery both." } ?? "")
                : "of \(tried)" + (facts.obstacleRemedy.map { "; \($0)" } ?? ""))
    }

    private func unknownBlock(_ facts: Facts) -> String? {
        guard let hash = facts.unknownBlock, facts.peerCount > 0 else { return nil }
        return
            "no peer knows block \(hash), which is the sync target or one of its ancestors (from "
            + "--checkpoint or the consensus client); check that the hash is correct and belongs to this chain"
    }

    private func noSigner(_ facts: Facts) -> String? {
        guard let sealer = facts.sealer, let signers = facts.signers, !signers.includesSealer, !facts.isSyncing else {
            return nil
        }
        return
            "\(sealer.checksummed) is not one of the \(signers.count) validators of this chain, "
            + "\(Self.awaitsVote); "
            + "if it isn't a candidate, pass a validator's key with --miner.key, or remove --mine"
    }

    private func futureHead(_ facts: Facts) -> String? {
        let tolerance = facts.headNumber == 0 ? Self.maxLaunchDelay : Self.futureSeconds
        guard facts.headTimestamp > facts.unixTime, facts.headTimestamp - facts.unixTime > tolerance else {
            return nil
        }
        return
            "block \(facts.headNumber) is \(facts.headTimestamp - facts.unixTime) s in the future, "
            + "so no block can follow until then: check this machine's clock and the genesis timestamp"
    }

    private func noBlocks(_ facts: Facts, now: Instant) -> String? {
        guard facts.period != nil, let maxHeadAge = facts.maxHeadAge, !facts.isSyncing, facts.storeFailure == nil,
            let signers = facts.signers, let headSince,
            facts.headTimestamp <= facts.unixTime, facts.peerCount > 0 || facts.sealer != nil
        else { return nil }
        let waited = now - headSince
        // The head may have been old when this node started.
        let age = max(waited, .seconds(facts.unixTime - facts.headTimestamp))
        guard waited >= facts.toleratedDelay, age >= maxHeadAge else { return nil }
        var seals = "no block has been produced yet"
        if facts.headNumber > 0 {
            seals = "waiting for a block from \(Self.list(signers.next, own: facts.sealer))"
        }
        return
            "chain stalled at block \(facts.headNumber), no block for \(waited.components.seconds) s: "
            + "\(seals); \(signers.needed) of \(signers.count) validators must "
            + "be running and connected, and this node has \(facts.peerCount) "
            + (facts.peerCount == 1 ? "peer" : "peers") + (facts.sealer == nil ? "" : " and runs with --mine")
    }

    private static func list(_ signers: [Address], own: Address?) -> String {
        let most = 8
        let names = signers.prefix(most).map { $0.checksummed + ($0 == own ? " (this node)" : "") }
        return names.joined(separator: ", ") + (signers.count > most ? " or \(signers.count - most) others" : "")
    }

    private func unreachableAddress(_ facts: Facts) -> String? {
        guard let own = facts.addresses.own else { return nil }
        let isOutside = facts.addresses.others.contains { own.isLoopback ? !$0.isLoopback : own.isLAN && !$0.isLAN }
        guard isOutside else { return nil }
        return
            "this node announces the address \(own), which some of the nodes that it "
            + "contacts can't reach: announce a reachable one with --nat extip:ADDRESS"
    }
}
