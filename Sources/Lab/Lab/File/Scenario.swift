package import StarlingBlocks
package import StarlingDiscovery
package import StarlingEngines
package import StarlingEthCrypto
package import StarlingFaults
package import StarlingNAT
package import StarlingVirtualNetwork

/// A test network with its load, faults and adversaries, and the limits that a run must meet. Times are seconds from
/// the start.
package struct Scenario: Sendable {
    /// The name of the scenario, which is its file name without the extension.
    package var name: String
    /// A description in one sentence.
    package var about: String
    /// The number of nodes, adversaries included.
    package var nodes: Int
    /// The duration of a run, in seconds of virtual time.
    package var seconds: Double
    /// All nodes start within this many seconds.
    package var startWithin: Double
    /// The maximum number of peers of a node.
    package var maxPeers: Int
    /// Pool sizes, assigned to the nodes round-robin; empty for the default. An attack on a small pool is cheap to simulate.
    package var poolSlotsByNode: [Int] = []
    /// Which nodes are connected.
    package var topology: NetworkShape = .discovery
    /// Whether nodes have public addresses, each in a /24 of its own. Private ones are exempt from several limits.
    package var hasPublicAddresses: Bool = true
    /// `NodeConfiguration.timeoutScale` of all nodes.
    package var timeoutScale: Int = 1
    /// `AdmissionRules.sponsorSlots`. If it is set, nodes need invitations: the founder invites each honest node
    /// directly, and all adversaries share the slots of one invited key.
    package var sponsorSlots: Int?
    /// The gas limit of blocks.
    package var gasLimit: UInt64 = 30_000_000
    /// The fork of the genesis block; nil for London in the simulator, and the newest on processes.
    package var fork: Fork?
    /// A hard fork during the run.
    package var hardFork: (fork: Fork, at: Double)?
    /// Whether blocks include blob transactions.
    package var hasBlobs: Bool = false
    /// The properties of the network.
    package var links: LinkModel
    /// The versions of discovery that all nodes speak.
    package var discovery = DiscoveryVersions.v4
    /// The NAT traversal options of all nodes; nil disables NAT traversal.
    package var reach: ReachOptions?
    /// The number of validators, which are the first nodes.
    package var signers: Int
    /// The consensus plugin. The default is Clique.
    package var consensus: any ConsensusPlugin.Type = Clique.self
    /// The interval between blocks, in seconds.
    package var period: Int
    /// The transactions of users; nil for none.
    package var load: Load?
    /// The faults, in the order of the file.
    package var faults: [Fault]
    /// The misbehaving nodes, by their behaviour.
    package var adversaries: [Adversary]
    /// The nodes that join late and sync from the others; nil for none.
    package var newcomers: Newcomers?
    /// When all faults end, and the network has to recover; nil for never.
    package var healAt: Double?
    /// The thresholds of the invariant checks.
    package var limits: Limits
    /// The assertions of the file's `expect` section.
    package var expectations: [Expectation] = []
    /// Whether a run ends before `seconds` once the faults and the load are over and all checks pass.
    var endsEarly = false
    package var steps: [Step] = []
    package var checks: [Check] = []
    package var members: Members = .init()
    package var admission: Admission?
    /// Whether validator keys differ from node keys; nil to leave that to the driver.
    package var separatesKeys: Bool?
    /// Whether the chain has no base fee.
    package var isGasFree: Bool = false
    /// QBFT's `emptyblockperiodseconds` and `requesttimeoutseconds`; nil for their defaults.
    var emptyPeriod: Int?
    var roundTimeout: Int?
    /// The limit of every link, in bytes per second; nil for none.
    var bandwidth: Double?
    /// When a step last began or ended a fault.
    var settledAt: Double = 0
    /// The consensus name in the file. The CLI looks it up among its plugins, and sets `consensus`.
    package var consensusName: String?
    /// Creates the consensus engines in place of `consensus`, to connect them to an external plugin.
    package var makeEngine: (@Sendable (Genesis, PrivateKey?) -> (any ConsensusDriver)?)?
    /// Creates the logs of simulated nodes; nil if they have none.
    package var makeLog: LogFactory?
    /// The keys that the top two levels of the file set, such as `network.loss`.
    package var given: Set<String> = []

    package struct Expectation: Sendable {
        let assertion: Assertion
        let at: Double
        /// File and line.
        let place: String
    }

    /// The transactions that users send from funded accounts. They are submitted to *gateway* nodes, which random
    /// faults spare.
    package struct Load: Sendable {
        /// The number of transactions per second.
        package var perSecond: Double
        /// The size of the calldata in each transaction, in bytes.
        package var dataBytes: Int
        /// The number of sending accounts.
        package var accounts: Int
        /// When the first transaction is sent.
        package var from: Double
        /// When the last transaction is sent.
        package var until: Double
        /// Whether the load has the variety of a real network; see `Workload`.
        package var isMixed: Bool = false
        /// Whether the calldata is incompressible.
        var hasRandomData: Bool = false
        /// The nodes that users submit to; nil to leave the choice to `Scenario.gateways`.
        var nodes: Set<Int>?
    }

    /// A fault of nodes, of the network or of clocks.
    package struct Fault: Sendable {
        /// What fails.
        package enum Kind: String, Sendable, CaseIterable {
            /// The processes of some nodes die.
            case crash
            /// Some nodes lose power, and with it some or all of their unsynced writes.
            case power
            /// All stopped nodes start again.
            case restart
            /// A share of the nodes is cut off from the others.
            case partition
            /// All partitions end.
            case heal
            /// A share of all packets is lost.
            case loss
            /// Clocks drift.
            case drift
            /// Disks are full.
            case disk
            /// Disk writes fail at random, and some failures crash the node.
            case writes
            /// Nodes leave and come back all the time.
            case churn
            /// Some nodes are each cut off from all other nodes.
            case isolate
            /// Links have a delay, jitter, loss or a limited bandwidth.
            case link
            /// The processes of some nodes are suspended, and keep their connections.
            case pause
            /// The processes of some nodes die, and lose all data except their keys.
            case wipe
            /// Clocks have a fixed offset.
            case skew

            /// The kind of fault that ends faults of this kind.
            var remedy: Kind? {
                switch self {
                case .partition, .isolate: .heal
                case .crash, .power, .wipe, .churn: .restart
                case .restart, .heal, .loss, .link, .drift, .skew, .disk, .writes, .pause: nil
                }
            }
        }

        /// What fails.
        package var kind: Kind
        /// When the fault starts.
        package var at: Double
        /// The duration in seconds; nil if it lasts until another fault or `healAt` ends it.
        package var lasts: Double?
        /// The share of honest nodes that it affects; for `loss`, the share of lost packets.
        package var share: Double
        /// Whether a partition blocks one direction only.
        package var isOneWay = false
        /// Whether signers are exempt.
        package var sparesSigners = false
        /// The drift of the clocks, in parts per million.
        package var partsPerMillion = 0
        /// For `churn`: the share of the nodes that leave per hour.
        package var perHour = 0.0
        /// For `churn` and `writes`: how long each node stays away, in seconds.
        package var away = 30.0
        /// For `disk`: the number of bytes that can still be written before the disk is full.
        package var room = 0
        /// For `writes`: how often they fail.
        package var writes = DiskFaults()
        /// The groups of nodes that the file names explicitly; empty if `share` selects the nodes.
        var groups: [Set<Int>] = []
        var link = LinkFault.sound
        /// For `skew`: the clock offset, in seconds.
        var skew = 0.0
        /// File and line; nil for a fault that isn't from the `faults` section.
        var place: String?

        package init(kind: Kind, at: Double, lasts: Double?, share: Double) {
            self.kind = kind
            self.at = at
            self.lasts = lasts
            self.share = share
        }
    }

    /// Nodes that misbehave in the same way.
    package struct Adversary: Sendable {
        /// The behaviours. The types in `Simulator` that conform to `Behaviour` describe them.
        package enum Kind: String, Sendable, CaseIterable {
            case silent
            case withhold
            case ambiguousForms = "ambiguous-forms"
            case invalidBlocks = "invalid-blocks"
            case garbage
            case discoverySpam = "discovery-spam"
            case eclipse
            case gethlighting
            case transactionSpam = "transaction-spam"
            case scoreGaming = "score-gaming"
            case framer
            case knownReplay = "known-replay"
            case hearsayLiar = "hearsay-liar"
            case poolSquatter = "pool-squatter"
            case unminableHead = "unminable-head"
            case futureBlocks = "future-blocks"
            case overdraftFlood = "overdraft-flood"
            case replacementFlood = "replacement-flood"
            case stateLiar = "state-liar"

            /// Whether it needs accounts with balance.
            package var isFunded: Bool {
                switch self {
                case .transactionSpam, .poolSquatter, .overdraftFlood, .replacementFlood: true
                default: false
                }
            }

            /// Whether the adversary never penalizes its peers, so that it keeps its connections.
            package var isTolerant: Bool {
                switch self {
                case .framer, .knownReplay, .hearsayLiar, .poolSquatter, .unminableHead, .futureBlocks, .overdraftFlood,
                    .replacementFlood:
                    true
                default: false
                }
            }
        }

        /// How the nodes misbehave.
        package var kind: Kind
        /// The share of all nodes.
        package var share: Double
        /// When they start to misbehave.
        package var at: Double
        /// The number of /24 subnets that the adversaries share; nil for no such limit. If it is set, all nodes have
        /// public addresses, because subnet limits don't apply to private ones. Each honest node then has a subnet of
        /// its own.
        package var ranges: Int?

        package init(kind: Kind, share: Double, at: Double, ranges: Int?) {
            self.kind = kind
            self.share = share
            self.at = at
            self.ranges = ranges
        }
    }

    /// The nodes that join late, when the others already have a chain. They have the highest indices.
    ///
    /// They download a recent state from peers (`--sync snap`), and execute only the blocks after it.
    package struct Newcomers: Sendable {
        /// The number of nodes.
        package var nodes: Int
        /// When they start.
        package var at: Double
        /// The number of unused accounts in the genesis block, which provide a state to download.
        package var accounts: Int
        /// The number of storage slots of every tenth of these accounts.
        package var slots: Int
        /// Whether their peers respond like other clients (`ClientProfile`), except for validators.
        package var hasOtherClients: Bool = true
        /// Whether the seed draws `SyncObstacles`.
        package var hasObstacles: Bool = false
    }

    /// The limits that a run must meet. A nil limit isn't checked.
    package struct Limits: Sendable {
        /// The share of the running nodes that every transaction must reach within `reachSeconds`.
        package var reachShare = 0.99
        /// See `reachShare`, in seconds.
        package var reachSeconds: Double?
        /// The share of transaction and block deliveries to honest running nodes that must happen within
        /// `deliverySeconds`.
        package var deliveryShare = 0.99
        /// See `deliveryShare`, in seconds.
        package var deliverySeconds: Double?
        /// The share of the users' transactions that must be mined while adversaries flood the pools. Those sent in the
        /// last five block periods don't count.
        package var includedShare: Double?
        /// The seconds within which delivery must return to `deliveryShare` after nodes crash, leave or come back.
        package var recoverySeconds: Double?
        /// The 95th percentile of the time that blocks take to reach a node, in seconds.
        package var blockSeconds: Double?
        /// The average number of duplicates that a node gets of a block.
        package var blockDuplicates: Double?
        /// The average number of duplicates that a node gets of a transaction.
        package var transactionDuplicates: Double?
        /// The average upload of a node, in bytes per second.
        package var bytesPerSecond: Double?
        /// The upload of a node in any single second, in bytes.
        package var peakBytesPerSecond: Double?
        /// The number of honest nodes that honest nodes may ban.
        package var bans: Int? = 0
        /// The number of blocks that a node may be behind the highest one at the end.
        package var lag: Int? = 2
        /// The longest continuous time for which a node may be more than `lag` blocks behind, in seconds. The first 20
        /// seconds after a node's start don't count.
        package var offlineSeconds: Double?
        /// The share of the possible blocks that must be produced between `livesFrom` and the end.
        package var progress: Double? = 0.5
        /// The maximum depth of a reorganization, in blocks.
        package var reorganization: Int?
        /// The number of acknowledged transactions that the chain may lack at the end.
        var lost: Int?
    }

    /// The time from which liveness is checked: the network must make progress from then on.
    package var livesFrom: Double { max(healAt ?? startWithin, settledAt) }

    package var roster: Roster { Roster(nodes: nodes, signers: signers, regions: links.regions(ofNodes: nodes)) }

    /// Whether the file refers to specific nodes, so that the number of nodes can't be changed.
    package var namesNodes: Bool {
        !expectations.isEmpty || load?.nodes != nil || faults.contains { !$0.groups.isEmpty } || !steps.isEmpty
            || !members.isEmpty
    }

    /// Whether surveys must include the details of `Survey.Reading`.
    package var needsDetails: Bool {
        !steps.isEmpty || !checks.isEmpty || expectations.contains(where: \.assertion.needsDetails)
    }

    /// The nodes that users submit transactions to; never empty. Nodes that will be wiped are excluded, because they
    /// would lose the transactions that they have accepted.
    package var gateways: [Int] {
        let wiped = Set((faults + steps.compactMap(\.fault)).filter { $0.kind == .wipe }.flatMap { $0.groups.joined() })
        let kept = (0..<nodes).filter { !wiped.contains($0) }
        return [kept.filter(isGateway), kept].first { !$0.isEmpty } ?? [0]
    }

    /// The size of a node's pool; nil for the default.
    package func poolSlots(of node: Int) -> Int? {
        poolSlotsByNode.isEmpty ? nil : poolSlotsByNode[node % poolSlotsByNode.count]
    }

    /// Validators, gateways and newcomers stay honest.
    package func mayMisbehave(_ node: Int) -> Bool { !isSigner(node) && !isGateway(node) && !isNewcomer(node) }

    /// The last nodes are newcomers.
    package func isNewcomer(_ node: Int) -> Bool { newcomers.map { node >= nodes - $0.nodes } ?? false }

    /// The first nodes are signers.
    package func isSigner(_ node: Int) -> Bool { node < signers }

    /// Whether users submit transactions to a node.
    ///
    /// Unless the load names its nodes, these are the first fifth of the non-validators, at most ten. Only a fault that
    /// names a gateway stops it.
    package func isGateway(_ node: Int) -> Bool {
        if let named = load?.nodes { return named.contains(node) }
        let others = nodes - signers
        guard others > 0 else { return true }
        return (signers..<signers + max(1, min(10, others / 5))).contains(node)
    }
}
