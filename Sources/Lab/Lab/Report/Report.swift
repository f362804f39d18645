/// The results of a run. `--compare` reads the JSON form.
package struct Report: Codable, Sendable {
    /// The name of the scenario.
    package var scenario: String
    /// The description of the scenario.
    package var about: String
    /// The number of nodes, adversaries included.
    package var nodes: Int
    /// The number of misbehaving nodes.
    package var adversaries: Int
    /// The seed of the run.
    package var seed: UInt64
    /// The crypto of the run: `real` or `plain`.
    package var crypto: String
    /// The duration in virtual time, in seconds.
    package var seconds: Double
    /// The duration in real time, in seconds.
    package var realSeconds: Double
    /// The processor time in seconds; 0 if it wasn't measured.
    package var processorSeconds = 0.0
    /// The number of events in the trace.
    package var events: UInt64
    /// The hash of the trace, in hexadecimal.
    package var traceHash: String
    /// The checkpoints of the trace.
    package var checkpoints: [Checkpoint]

    /// The highest block of an honest node at the end.
    package var height: UInt64
    /// How fast blocks of the chain reached the honest nodes.
    package var blocks: Spread
    /// How fast transactions reached the honest nodes.
    package var transactions: Spread
    /// The average number of duplicates that a node got of a block.
    package var blockDuplicates: Double
    /// The average number of duplicates that a node got of a transaction.
    package var transactionDuplicates: Double
    /// The average upload of a node, in bytes per second.
    package var bytesPerSecond: Range
    /// The upload of any node in its busiest second, in bytes.
    package var peakBytesPerSecond: Double
    /// The number of peers of a node at the end.
    package var peers: Range
    /// The number of entries in a node's discovery table at the end.
    package var tableEntries: Range
    /// All bans between nodes.
    package var bans: [Ban]
    /// The number of reported offences by name.
    package var offences: [String: Int]
    /// The offences that honest nodes reported of honest nodes.
    package var offencesAmongHonest: [String: Int]
    /// The number of peer connections by final penalty score: 0, up to 50, up to 100, above 100.
    package var scores: [Int]
    /// The number of nodes by region.
    package var regions: [String: Int]
    /// The number of refused transactions of users by reason.
    package var refusedSubmissions: [String: Int]
    /// The depth of the deepest reorganization, in blocks.
    package var deepestReorganization: Int
    /// Failures of nodes, one sentence each.
    package var failures: [String]
    /// The state of the network at each second.
    package var samples: [Sample]
    /// The times of the faults.
    package var faults: [Window]
    /// The results of all invariant checks and assertions.
    package var verdicts: [Verdict]
    /// Delivery under the scenario's limit; nil if the scenario has none.
    package var delivery: Delivery?
    /// The cost and effect of a transaction flood; nil without adversaries that have funded accounts.
    package var flood: Flood?
    /// Recovery of delivery after disruptions; nil if the scenario has no limit for it.
    package var recovery: Recovery?

    package init(
        scenario: String, about: String, nodes: Int, adversaries: Int, seed: UInt64, crypto: String, seconds: Double,
        realSeconds: Double, events: UInt64, traceHash: String, checkpoints: [Checkpoint], height: UInt64,
        blocks: Spread, transactions: Spread, blockDuplicates: Double, transactionDuplicates: Double,
        bytesPerSecond: Range, peakBytesPerSecond: Double, peers: Range, tableEntries: Range, bans: [Ban],
        offences: [String: Int], offencesAmongHonest: [String: Int], scores: [Int], regions: [String: Int],
        refusedSubmissions: [String: Int], deepestReorganization: Int, failures: [String], samples: [Sample],
        faults: [Window], verdicts: [Verdict]
    ) {
        self.scenario = scenario
        self.about = about
        self.nodes = nodes
        self.adversaries = adversaries
        self.seed = seed
        self.crypto = crypto
        self.seconds = seconds
        self.realSeconds = realSeconds
        self.events = events
        self.traceHash = traceHash
        self.checkpoints = checkpoints
        self.height = height
        self.blocks = blocks
        self.transactions = transactions
        self.blockDuplicates = blockDuplicates
        self.transactionDuplicates = transactionDuplicates
        self.bytesPerSecond = bytesPerSecond
        self.peakBytesPerSecond = peakBytesPerSecond
        self.peers = peers
        self.tableEntries = tableEntries
        self.bans = bans
        self.offences = offences
        self.offencesAmongHonest = offencesAmongHonest
        self.scores = scores
        self.regions = regions
        self.refusedSubmissions = refusedSubmissions
        self.deepestReorganization = deepestReorganization
        self.failures = failures
        self.samples = samples
        self.faults = faults
        self.verdicts = verdicts
    }

    /// A checkpoint of the trace.
    package struct Checkpoint: Codable, Sendable, Hashable {
        /// The number of events so far.
        package var count: UInt64
        /// The virtual time, in nanoseconds since the Unix epoch.
        package var moment: Int64
        /// The hash of the trace so far, in hexadecimal.
        package var hash: String

        package init(count: UInt64, moment: Int64, hash: String) {
            self.count = count
            self.moment = moment
            self.hash = hash
        }
    }

    /// How fast messages reached the nodes that were up. Times are in seconds.
    package struct Spread: Codable, Sendable {
        /// The number of messages measured.
        package var count = 0
        /// The share of the expected deliveries, one per message and node, that happened by the end of the run.
        package var reached = 0.0
        /// The median time.
        package var p50 = 0.0
        /// The 95th percentile of the times.
        package var p95 = 0.0
        /// The 99th percentile of the times.
        package var p99 = 0.0
        /// The longest time.
        package var longest = 0.0
        /// Pairs of a time and the share of nodes that were reached until then.
        package var curve: [[Double]] = []

        package init() {}
    }

    /// The timely deliveries of transactions and canonical blocks.
    ///
    /// A *pair* is one expected delivery: a message, and an honest running node that should receive it.
    package struct Delivery: Codable, Sendable {
        /// The time limit, in seconds.
        package var seconds: Double
        /// The number of pairs.
        package var pairs = 0
        /// The number of pairs delivered in time.
        package var delivered = 0
        /// The lowest share of timely deliveries in any ten-second interval.
        package var worst = 1.0
        /// The node with the lowest share; nil if there are no pairs.
        package var worstNode: Int?
        /// The share of that node.
        package var worstNodeShare = 1.0

        package init(seconds: Double) {
            self.seconds = seconds
        }

        /// The name of the invariant check.
        package var checker: String { "blocks and transactions reach the nodes in \(Text.short(seconds)) s" }

        /// The share of pairs delivered in time; 0 if there are none.
        package var share: Double { pairs > 0 ? Double(delivered) / Double(pairs) : 0 }
    }

    /// A flood of transactions by adversaries that own accounts.
    package struct Flood: Codable, Sendable {
        /// The fees that the adversaries have paid, in ether.
        package var ether = 0.0
        /// The number of their transactions that are in blocks.
        package var mined = 0
        /// The number of users' transactions that had time to be included.
        package var users = 0
        /// The number of these that are in blocks.
        package var included = 0

        package init() {}

        /// The share of the users' transactions that are in blocks; 0 if there are none.
        package var includedShare: Double { users > 0 ? Double(included) / Double(users) : 0 }
    }

    /// How soon new messages reached the running nodes again after nodes crashed, left or came back.
    package struct Recovery: Codable, Sendable {
        /// The number of times at which nodes crashed, left or came back.
        package var disruptions: Int
        /// The number of expected deliveries; see `Delivery`.
        package var pairs: Int
        /// The longest time after a disruption for which there were pairs, in whole seconds.
        package var longest: Int
        /// The recovery time in whole seconds: from then on, enough pairs were delivered in every second after every
        /// disruption. More than `longest` if that never happened.
        package var seconds: Int

        package init(disruptions: Int, pairs: Int, longest: Int, seconds: Int) {
            self.disruptions = disruptions
            self.pairs = pairs
            self.longest = longest
            self.seconds = seconds
        }
    }

    /// The minimum, median and maximum of a value over the honest nodes.
    package struct Range: Codable, Sendable {
        /// The minimum.
        package var least = 0.0
        /// The median.
        package var median = 0.0
        /// The maximum.
        package var most = 0.0

        package init(least: Double = 0.0, median: Double = 0.0, most: Double = 0.0) {
            self.least = least
            self.median = median
            self.most = most
        }
    }

    /// A ban of one node by another.
    package struct Ban: Codable, Sendable {
        /// The index of the node that banned.
        package var by: Int
        /// The index of the banned node.
        package var of: Int
        /// Whether both nodes are honest.
        package var isOfHonest: Bool
        /// When it happened, in seconds since the start.
        package var second: Double

        package init(by: Int, of: Int, isOfHonest: Bool, second: Double) {
            self.by = by
            self.of = of
            self.isOfHonest = isOfHonest
            self.second = second
        }
    }

    /// The state of the network at one second.
    package struct Sample: Codable, Sendable {
        /// The time in seconds since the start.
        package var second: Double
        /// The number of running nodes.
        package var running: Int
        /// The head of the node that is furthest behind.
        package var lowest: UInt64
        /// The highest head.
        package var highest: UInt64
        /// The average number of peers.
        package var peers: Double
        /// The average upload of a node in this second, in bytes.
        package var bytesPerNode: Double
        /// The number of capability messages since the start.
        package var messages: UInt64

        package init(
            second: Double, running: Int, lowest: UInt64, highest: UInt64, peers: Double, bytesPerNode: Double,
            messages: UInt64
        ) {
            self.second = second
            self.running = running
            self.lowest = lowest
            self.highest = highest
            self.peers = peers
            self.bytesPerNode = bytesPerNode
            self.messages = messages
        }
    }

    /// The time of a fault, in seconds since the start.
    package struct Window: Codable, Sendable {
        /// The kind of the fault.
        package var name: String
        /// The start.
        package var from: Double
        /// The end.
        package var to: Double

        package init(name: String, from: Double, to: Double) {
            self.name = name
            self.from = from
            self.to = to
        }
    }

    /// The result of one invariant check or assertion.
    package struct Verdict: Codable, Sendable {
        /// The class of property that is checked.
        package enum Kind: String, Codable, Sendable {
            case safety
            case liveness
        }

        /// Whether a check passed.
        package enum Outcome: String, Codable, Sendable {
            case holds
            case fails
            /// The step, fault or check didn't run, or the run provided too little data for it.
            case inconclusive
        }

        /// The invariant, as a sentence.
        package var name: String
        /// Whether it is about safety or liveness.
        package var kind: Kind
        /// The result.
        package var outcome: Outcome
        /// The measured value.
        package var found: String
        /// The limit for it.
        package var limit: String
        /// The file and line of an assertion; nil for a built-in check.
        package var place: String?
        /// The keys of the file's `limits` that the check enforces.
        var limitKeys: [String] = []

        private enum CodingKeys: String, CodingKey { case name, kind, outcome, found, limit, place }

        package init(name: String, kind: Kind, outcome: Outcome, found: String, limit: String, place: String? = nil) {
            self.name = name
            self.kind = kind
            self.outcome = outcome
            self.found = found
            self.limit = limit
            self.place = place
        }

        /// Whether the check passed.
        package var holds: Bool { outcome == .holds }
    }

    /// The exit code of `starling simulate`.
    ///
    /// It is 0 if all checks pass, 1 if an assertion of the file fails, 3 if safety is violated, 4 if only liveness is
    /// violated, and 5 if nothing fails but a check is inconclusive.
    package var exitCode: Int32 { verdicts.exitCode }
}
