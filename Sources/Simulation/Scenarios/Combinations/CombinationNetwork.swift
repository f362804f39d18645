package import Chain
import Consensus
package import EthCrypto
import Execution
import Faults
import Links
package import Primitives
import SansIO
package import StarlingAdmission

/// The nodes and the genesis of a `Combination`, for the simulator and for processes.
///
/// The nodes are, in order: four validators, a validator candidate (with `votes`), the nodes without a validator key, a
/// `KeylessRelay` (with `keylessRelay`), and the newcomers, which start late and must sync.
package struct CombinationNetwork: Sendable {
    package struct Node: Sendable {
        package let key: PrivateKey
        package let validatorKey: PrivateKey?
        /// Whether it is a validator behind sentries, which are then its static peers.
        package var isHidden: Bool = false
        package var staticPeers: [Int] = []
        package var privatePeers: [Int] = []
        /// Empty if discovery is disabled.
        package var bootnodes: [Int] = []
    }

    /// The number of blocks that a pruning node keeps.
    package static let history: UInt64 = 128
    /// The upload limit of the `uploadLimit` feature, in bytes per second.
    package static let uploadLimit: Int64 = 1_000_000
    /// The bandwidth of the `slowLinks` feature: 10 Mbit/s, in bytes per second.
    package static let slowBandwidth: Double = 1_250_000
    static let validatorCount: Int = 4
    /// The smallest majority of the validators. They vote to replace `retiree` with `candidate`.
    static let voters: Range<Int> = 0..<3
    static let retiree: Int = 3
    static let candidate: Int = 4

    package let combination: Combination
    package let genesis: Genesis
    package private(set) var nodes: [Node] = []
    /// The key that signs invitations.
    package let founder: PrivateKey
    /// The node that users submit to. It never crashes.
    package let gateway: Int
    /// The block period in seconds.
    let period: Int
    /// The first node without a validator key.
    let firstRelay: Int
    let newcomers: Range<Int>

    /// - Parameter start: the Unix time of the genesis block.
    package init(_ combination: Combination, start: UInt64) throws {
        let features = combination.features
        var random = NodeRandom(seed: combination.seed, stream: 0x6b65_7973)
        self.combination = combination
        founder = PrivateKey.generate(using: &random)
        let drawnPeriod: Int = random.one(of: 2, 2, 4)
        // Both features need a short period: pruning to get many blocks, and slow execution to outlast the period.
        period = features.isDisjoint(with: [.pruning, .slowExecution]) ? drawnPeriod : 1
        firstRelay = Self.validatorCount + (features.contains(.votes) ? 1 : 0)
        gateway = firstRelay + (features.contains(.sentries) ? 3 : 1)
        let firstNewcomer = gateway + (features.contains(.keylessRelay) ? 2 : 1)
        newcomers = firstNewcomer..<firstNewcomer + (features.contains(.newcomers) ? 3 : 1)
        for index in 0..<newcomers.upperBound {
            let key = PrivateKey.generate(using: &random)
            let separate = PrivateKey.generate(using: &random)
            let validatorKey = features.contains(.validatorKeys) ? separate : key
            nodes.append(Node(key: key, validatorKey: index < firstRelay ? validatorKey : nil))
        }
        let validators = nodes.prefix(Self.validatorCount).compactMap { $0.validatorKey?.publicKey.address }
        genesis = Self.genesis(features, validators: validators.sorted(), period: UInt64(period), start: start)
        try connect()
    }

    private static func genesis(_ features: Set<ChaosFeature>, validators: [Address], period: UInt64, start: UInt64)
        -> Genesis
    {
        var genesis = Genesis.devnet(
            signers: validators, period: period, chainID: ScenarioNetwork.chainID, timestamp: start)
        if features.contains(.qbft) {
            QBFT.configure(&genesis, producers: validators, period: period)
            let timeout: UInt64 = features.contains(.slowExecution) ? 10 : max(4, 2 * period)
            let emptyPeriod: UInt64 = features.contains(.emptyBlockPeriod) ? 600 : 0
            genesis.config.sections[QBFT.title] = [
                "blockperiodseconds": period, "epochlength": 30_000, "requesttimeoutseconds": timeout,
                "emptyblockperiodseconds": emptyPeriod,
            ]
        }
        // Enough for 4 MB of call data.
        if features.contains(.largeBlocks) { genesis.gasLimit = 65_000_000 }
        if features.contains(.freeGas) {
            genesis.config.zeroBaseFee = true
            genesis.gasLimit = 0x1f_ffff_ffff_ffff
        }
        return genesis
    }

    private mutating func connect() throws(Misstatement) {
        let plan = has(.sentries) ? try SentryPlan(nodes: gateway + 1, validators: firstRelay) : nil
        for index in nodes.indices {
            nodes[index].privatePeers = plan?.validators(behind: index) ?? []
            if let sentries = plan?.sentries(of: index) {
                nodes[index].isHidden = true
                nodes[index].staticPeers = sentries
            } else if has(.star) {
                nodes[index].staticPeers = index == 0 ? [] : [0]
            } else {
                nodes[index].bootnodes = [firstRelay, gateway].filter { $0 != index }
            }
            // Newcomers meet each other before they have synced.
            let earlier = newcomers.filter { $0 < index }
            nodes[index].staticPeers += earlier
        }
        guard let keylessRelay else { return }
        nodes[keylessRelay].staticPeers = (0...gateway).filter { !nodes[$0].isHidden }
        for index in newcomers { nodes[index].staticPeers.append(keylessRelay) }
    }

    package func has(_ feature: ChaosFeature) -> Bool { combination.features.contains(feature) }

    /// The node that alters relayed messages. No other node depends on it.
    var keylessRelay: Int? { has(.keylessRelay) ? gateway + 1 : nil }

    /// The genesis hash, for which invitations are valid.
    package func genesisHash() throws -> Hash32 { try GenesisState.block(of: genesis).hash }

    package func credential(of index: Int) throws -> Credential {
        .invitation(
            try Invitation(of: nodes[index].key.publicKey.address, network: genesisHash(), expiry: .max, by: founder))
    }

    /// Returns the content of a node's `--credential` file.
    package func credentialFile(of index: Int) throws -> String { Hex.encode(try credential(of: index).encoded) }

    /// The JSON-RPC method that casts a vote.
    package var voteMethod: String { has(.qbft) ? "qbft_proposeValidatorVote" : "clique_propose" }

    func validatorAddress(of index: Int) -> Address? { nodes[index].validatorKey?.publicKey.address }

    /// The votes of a key rotation; empty without the feature.
    var ballots: [(subject: Address, adds: Bool)] {
        guard let new = validatorAddress(of: Self.candidate), let old = validatorAddress(of: Self.retiree) else {
            return []
        }
        return [(new, true), (old, false)]
    }

    func quorum(of validators: Int) -> Int { has(.qbft) ? (2 * validators + 2) / 3 : validators / 2 + 1 }

    /// Returns the nodes that the configuration and the faults let a node reach by any path, including itself.
    func component(of start: Int, among running: [Int], _ disruptions: [Disruption]) -> [Int] {
        var found = [start]
        var pending = [start]
        while let node = pending.popLast() {
            let next = running.filter {
                !found.contains($0) && mayConnect(node, $0) && !disruptions.link(from: node, to: $0).isCut
            }
            found += next
            pending += next
        }
        return found.sorted()
    }

    private func mayConnect(_ one: Int, _ other: Int) -> Bool {
        nodes[one].staticPeers.contains(other) || nodes[other].staticPeers.contains(one)
            || !nodes[one].bootnodes.isEmpty && !nodes[other].bootnodes.isEmpty
    }
}
