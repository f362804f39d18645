import Foundation
import StarlingBlocks
import StarlingFaults
import StarlingFiles
import StarlingLab
import StarlingSansIO

/// Runs a `BeaconChain` in real time, and writes its log.
actor BeaconDriver {
    private var chain: BeaconChain<EngineClient.Body>
    private var clients: [String: EngineClient] = [:]
    private var timer: Task<Void, Never>?
    private var isStopped: Bool = false
    private let logPath: String
    /// The nodes whose first Engine API rejection has been shown to the user. Later ones are only logged.
    private var reported: Set<String> = []
    private var news: [String] = []
    private(set) var firstRejection: BeaconEvent?
    /// The message about stalled finality; nil while the chain finalizes.
    private(set) var finalityStall: String?

    /// The seconds by which the cluster's clocks are ahead.
    private var clockOffset: UInt64

    private static var systemTime: Instant { Instant(nanoseconds: Int64(Date().timeIntervalSince1970 * 1e9)) }
    private var now: Instant { Self.systemTime + .seconds(clockOffset) }

    init(_ schedule: SlotSchedule, clockOffset: UInt64, logPath: String) {
        chain = BeaconChain(schedule, now: Self.systemTime + .seconds(clockOffset))
        self.clockOffset = clockOffset
        self.logPath = logPath
    }

    func orphan(_ block: BlockID) throws(Misstatement) {
        try chain.orphan(block, now: now)
        advance()
    }

    /// Replaces the nodes and the faults, and returns the messages for the user since the last call.
    func update(_ network: BeaconNetwork, clients: [String: EngineClient], clockOffset: UInt64) -> [String] {
        self.clockOffset = clockOffset
        self.clients = clients
        chain.update(network, now: now)
        advance()
        return exchange(&news, with: [])
    }

    /// Makes no further calls. Those in progress end when their nodes exit.
    func stop() {
        isStopped = true
        timer?.cancel()
    }

    private func advance() {
        guard !isStopped else { return }
        for call in chain.takeCalls(now: now) {
            Task {
                let response = await clients[call.node]?.perform(call.request) ?? .unanswered
                chain.complete(call, with: response, now: now)
                advance()
            }
        }
        for event in chain.takeEvents() { record(event) }
        timer?.cancel()
        timer = Task {
            if (try? await Task.sleep(for: min(.seconds(1), chain.deadline - now))) != nil { advance() }
        }
    }

    private func record(_ event: BeaconEvent) {
        switch event {
        case .rejected(let node, _):
            firstRejection = firstRejection ?? event
            if reported.insert(node).inserted { news.append("\(event) (log: \(logPath))") }
        case .finalityStalled, .finalityResumed:
            news.append("\(event)")
            finalityStall = if case .finalityStalled = event { "\(event)" } else { nil }
        case .proposed, .missed, .failed: break
        }
        let file = open(logPath, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard file >= 0 else { return }
        OutputDescriptor(file).writeLine("\(Date().ISO8601Format()) \(event)")
        close(file)
    }
}
