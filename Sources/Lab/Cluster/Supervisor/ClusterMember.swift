import Foundation
import StarlingEthNode
import StarlingEthRuntime
import StarlingFaults
import StarlingFiles

/// The state of one node of a running cluster.
struct ClusterMember {
    enum State: Equatable {
        /// The process hasn't been started yet.
        case waiting
        /// The process runs, but hasn't responded yet.
        case starting
        /// The process has responded.
        case running
        /// The cluster has requested the process to stop.
        case stopping(since: Date)
        case stopped
        /// The process has ended without a request, or with an error.
        case dead(ChildProcess.Termination, lastLine: String)
    }

    private(set) var state = State.waiting
    private(set) var process: NodeProcess?
    private var startedAt = Date.distantPast
    /// The number of consecutive times that the node has died soon after its start.
    private var quickEnds = 0
    /// When a dead node is started again, with `--restart`.
    private var retryAt: Date?
    /// The process state that the faults last required, such as paused or wiped.
    private var life = NodeFault.Life.running
    /// Whether the node hasn't responded since its settings changed.
    ///
    /// If it dies meanwhile, the cluster keeps running, so that the previous settings can be restored.
    var hasUntestedSettings: Bool = false

    init(isRemoved: Bool = false) { if isRemoved { state = .stopped } }

    var isAlive: Bool { process?.termination == nil && process != nil }
    var pid: Int32? { isAlive ? process?.pid : nil }
    var isSuspended: Bool { isAlive && process?.isSuspended == true }
    /// Whether the node counts in conditions on all nodes, such as `--until-block`.
    var counts: Bool {
        switch state {
        case .waiting, .starting, .running: true
        case .stopping, .stopped, .dead: false
        }
    }
    var isDead: Bool { if case .dead = state { true } else { false } }
    var hasCrashed: Bool { if case .dead(let termination, _) = state { termination.isCrash } else { false } }

    /// Describes how the node died; nil if it isn't dead.
    func obituary(_ node: ClusterLayout.Node) -> String? {
        guard case .dead(let termination, let lastLine) = state else { return nil }
        return "\(node.name) died: \(termination): \(lastLine) (log: \(node.log))"
    }

    mutating func started(_ process: NodeProcess, at now: Date) {
        self.process = process
        (state, startedAt, retryAt) = (.starting, now, nil)
    }

    /// The node's last reported head, which outlasts its restarts.
    private(set) var lastHeight: UInt64?

    private(set) var lastFinalized: PolledStatus.Checkpoint?

    mutating func answered(_ status: PolledStatus? = nil) {
        if counts {
            lastHeight = status?.number
            lastFinalized = status?.finalized
        }
        guard state == .starting else { return }
        state = .running
        hasUntestedSettings = false
    }

    mutating func stop(at now: Date) {
        retryAt = nil
        guard isAlive else {
            state = .stopped
            return
        }
        process?.terminate()
        state = .stopping(since: now)
    }

    /// Keeps the process from running on if the faults require that, without waiting. `suffer` does the rest.
    func halt(for wanted: NodeFault.Life) {
        if wanted.isDown { process?.kill() } else if wanted == .paused { process?.suspend() }
    }

    /// Kills, pauses, resumes or restarts the process, or wipes its data, as the faults require.
    ///
    /// - Parameter hasPeers: whether other nodes may have its blocks. A wiped validator then keeps its signed height.
    mutating func suffer(_ wanted: NodeFault.Life, datadir: String, hasPeers: Bool = false) async throws(ClusterError) {
        // A node that starts while it should be paused is paused as soon as it has a process.
        if wanted == .paused, state == .starting { process?.suspend() }
        guard wanted != life else { return }
        defer { life = wanted }
        guard wanted.isDown else {
            if life.isDown { return wait() }
            return (wanted == .paused ? process?.suspend() : process?.resume()) ?? ()
        }
        await kill()
        (state, retryAt) = (.stopped, nil)
        if wanted == .wiped {
            lastHeight = 0
            lastFinalized = nil
        }
        let paths =
            ["/chain", "/transactions", DataDirectory.databaseMarker].map { datadir + $0 }
            + (hasPeers ? [] : DataDirectory.signedHeights(in: datadir))
        for path in paths where wanted == .wiped && access(path, F_OK) == 0 {
            do { try FileManager.default.removeItem(atPath: path) } catch {
                throw .folder("\(path) can't be removed: \(error.localizedDescription)")
            }
        }
        // The cluster owns every node that can have blocks of the validator's key.
        guard wanted == .wiped, access(datadir, F_OK) == 0 else { return }
        do { try SigningRule.Override.atPeersHead.leave(in: datadir) } catch { throw .folder("\(error)") }
    }

    private func kill() async {
        process?.kill()
        while isAlive { try? await Task.sleep(for: .milliseconds(5)) }
    }

    mutating func killAndRestart() async {
        await kill()
        if !life.isDown { wait() }
    }

    /// Schedules another start.
    mutating func wait() {
        quickEnds = 0
        (state, retryAt) = (.waiting, nil)
    }

    /// Updates the state if the process has ended, and kills it if it doesn't stop in time.
    ///
    /// - Parameter grace: the seconds that a node has to stop.
    /// - Returns: a message for the user, if the process has ended unexpectedly.
    mutating func update(_ name: String, restart: Bool, grace: Double, at now: Date) -> String? {
        if let retryAt, now >= retryAt {
            (state, self.retryAt) = (.waiting, nil)
            return nil
        }
        guard let process, state != .waiting, state != .stopped, !isDead else { return nil }
        guard let termination = process.termination else {
            if case .stopping(let since) = state, now.timeIntervalSince(since) > grace { process.kill() }
            return nil
        }
        if case .stopping = state, termination.isOrderly {
            state = .stopped
            return nil
        }
        let wasStopping = if case .stopping = state { true } else { false }
        state = .dead(termination, lastLine: process.lastLine)
        let what = "\(name) \(wasStopping ? "failed while stopping:" : "died:") \(termination): \(process.lastLine)"
        guard restart, !wasStopping else { return what + " (log: \(process.log))" }
        quickEnds = now.timeIntervalSince(startedAt) < 10 ? quickEnds + 1 : 0
        let pause = quickEnds == 0 ? 0 : min(30, 1 << min(quickEnds, 5))
        retryAt = now.addingTimeInterval(Double(pause))
        return what + " (restarting\(pause > 0 ? " in \(pause) s" : ""))"
    }

    /// Whether the node will be started again automatically.
    var isComingBack: Bool { retryAt != nil }
}
