import Chain
import Consensus
import EthNode
import EthService
import Execution
import KeyValue
import Logging
import NodeCore
import NodeNIO
import PeerBook
import Primitives
import SansIO
import Scenarios
import Simulator
import Storage
import Synchronization

/// The log and `/health` of a simulated node from its start to its crash, computed by the same code as in a process.
final class SimulatedMonitor {
    typealias Line = (isWarning: Bool, text: String)

    private final class Buffer: Sendable {
        let lines: Mutex<[Line]> = Mutex([])
    }

    private struct Capture: LogHandler {
        let buffer: Buffer
        var logLevel: Logger.Level = .info
        var metadata: Logger.Metadata = [:]

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { buffer.lines.withLock { $0.append((event.level >= .warning, "\(event.message)")) } }
    }

    private let node: SimulatedNode
    private let rules: any ConsensusRules
    private let buffer: Buffer = .init()
    private var log: NodeLog
    private var limit: LogRateLimiter
    private var watch: StandstillWatch
    private var offences: [PeerEvent] = []

    init(_ node: SimulatedNode, isVerbose: Bool) {
        self.node = node
        rules = node.chain.configuration.rules
        var log = NodeLog(verbosity: isVerbose ? 3 : 2, format: .text)
        log.handler = Capture(buffer: buffer)
        self.log = log
        limit = log.limit
        watch = StandstillWatch(store: ChainStore(node.store), configuration: node.chain.configuration)
    }

    func report(_ event: NodeEvent, now: Instant) {
        if case .peerBook(let decision) = event, case .offence = decision { offences.append(decision) }
        log.report(event, &limit, now: now)
    }

    func takeLines() -> [Line] { buffer.lines.withLock { exchange(&$0, with: []) } }

    /// Returns the node's state, and logs the warnings of its periodic checks.
    func read(now: Instant) -> CombinationSample.Reading? {
        let snapshot = node.core.snapshotWithoutStatistics(now: now)
        guard let chain = snapshot.chain else { return nil }
        for warning in watch.warnings(snapshot, NodeServiceConfiguration(node: node.configuration), now: now) {
            log.logger.warning("\(warning)")
        }
        let store = ChainStore(node.store)
        let head = chain.status.head
        var reading = CombinationSample.Reading(height: head.number, hash: head.hash)
        reading.parentHash = head.header.parentHash
        reading.inspect(head.header)
        reading.validators = (try? rules.producers(after: head, chain: store))?.all ?? []
        reading.hasPendingTransactions = chain.status.pendingCount > 0
        reading.healthProblems = HealthCheck(snapshot, chain, now: snapshot.unixTime).reasons
        reading.offences = exchange(&offences, with: []).map { ($0.node, $0.label) }
        if var world = try? WorldState(after: head.hash, in: store) {
            reading.nonces = CombinationLoad.senders.map { (try? world.account($0))?.nonce ?? 0 }
        }
        return reading
    }
}
