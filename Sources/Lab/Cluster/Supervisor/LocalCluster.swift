import Foundation
import StarlingFiles
import StarlingMonitoring
import StarlingVirtualNetwork

/// The supervisor of a cluster: it starts and monitors the nodes, handles control requests, and stops the nodes.
package struct LocalCluster {
    let options: ClusterOptions
    var layout: ClusterLayout
    let observations: Observations
    var members: [ClusterMember]
    var latest: [Observations.Observation?]
    var enrs: [String]
    var view = StatusView()
    var laboratory: Laboratory
    var health: ClusterHealth
    private var isIntroduced = false
    private var goal: ClusterGoal
    /// The `--until-block` and `--until-peered` options, if the cluster was stopped before their condition was met.
    package private(set) var unmetGoal: String?
    /// The address of the dashboard; nil if no port was free.
    private(set) var pageURL: String?
    /// The values in the last manifest. It is written again only after a change.
    private var written: (pids: [Int32?], enrs: [String]) = ([], [])

    /// Creates the cluster's directory. `run` starts the nodes.
    ///
    /// - Throws: if the options, the directory or the ports can't be used, or if there isn't enough memory.
    package init(_ options: ClusterOptions) throws(ClusterError) {
        var options = options
        options.keepRestrictions(of: try ClusterRecord.stored(options))
        self.options = options
        layout = try ClusterLayout(options)
        let count = layout.nodes.count
        if let lack = Machine.lack(nodes: count) {
            layout.folder.remove()
            throw .options(lack)
        }
        goal = ClusterGoal(
            untilBlock: options.untilBlock, untilPeered: options.untilPeered, hasGeth: options.geth != nil)
        observations = Observations(layout.nodes.compactMap(\.client))
        members = layout.nodes.map { ClusterMember(isRemoved: $0.isRemoved) }
        latest = Array(repeating: nil, count: count)
        enrs = Array(repeating: "", count: count)
        health = ClusterHealth(layout, hasGeth: options.geth != nil, pollInterval: observations.interval)
        laboratory = Laboratory(layout, options)
        view.isQuiet = options.isQuiet
        view.showsPropagation = !layout.record.isProofOfStake
    }

    /// Runs the cluster until its `ClusterGoal` is met, `stop` returns true, or an error occurs, and stops all nodes.
    package mutating func run(stop: @Sendable @escaping () -> Bool) async throws(ClusterError) {
        try await run(ControlServer(), stop: stop)
        leave(failed: false)
    }

    /// Runs the cluster for a caller that sends control requests itself. The directory is never removed.
    mutating func run(_ control: ControlServer?, stop: @Sendable @escaping () -> Bool) async throws(ClusterError) {
        // If the reader closes the output, `Console` detects it.
        signal(SIGPIPE, SIG_IGN)
        // The cluster needs a few descriptors per node.
        FileDescriptors.raiseLimit(to: 65_536)
        let page = ClusterPage(control, samples: observations.samples)
        let server = await page.open(isStandard: layout.record.ports?.isStandard == true)
        pageURL = server?.url
        await observations.start(awaitingPeers: options.untilPeered ?? 0)
        var failure: ClusterError?
        do throws(ClusterError) {
            try await watch(stop, control, page)
        } catch {
            failure = error
        }
        control?.end()
        await server?.server.stop()
        await laboratory.close(within: grace)
        let bad = await end()
        await observations.end()
        if failure != nil { bad.forEach(Console.say) } else if !bad.isEmpty { failure = .badEnds(bad) }
        guard let failure else { return }
        leave(failed: true)
        throw failure
    }

    /// The maximum time in seconds until all nodes have started, and until the condition of the options is met.
    private var timeout: Double { options.timeout ?? max(120, Double(layout.nodes.count) * 4) }
    /// The seconds that a node has to stop. Many nodes need more time, because they share the processors.
    private var grace: Double { max(15, Double(layout.nodes.count) * 0.5) }
    /// The maximum number of nodes that start concurrently.
    ///
    /// It grows with the number of running nodes, so that those don't crowd the starting ones out of the processors.
    private var maxStarting: Int { max(Self.firstWave, members.count { $0.state == .running }) }
    private static let firstWave = 8 * ProcessInfo.processInfo.activeProcessorCount

    private mutating func watch(
        _ stop: @Sendable () -> Bool, _ control: ControlServer?, _ page: ClusterPage
    ) async throws(ClusterError) {
        let began = Date()
        var shown = Date.distantPast
        for line in introduction.opening { view.say(line) }
        try writeFiles()
        if let geth = options.geth { try await laboratory.startGeth(geth) }
        while !stop(), !Console.isGone {
            let now = Date()
            try await handle(control?.take() ?? [], at: now)
            (latest, enrs) = await observations.all()
            for index in members.indices where latest[index] != nil {
                members[index].answered(latest[index]?.snapshot)
            }
            try introduce(began, now)
            if now.timeIntervalSince(shown) >= 0.5 {
                shown = now
                if isIntroduced { health.progress.observe(latest.compactMap { $0?.snapshot }, at: now) }
                let isOverdue: Bool = health.progress.secondsWithoutBlock(at: now) > health.stallThreshold / 2
                await observations.pollQuorum(of: isOverdue ? health.consensus : nil)
                let assessment: ClusterHealth.Assessment = assess(at: now)
                laboratory.leadGeth(assessment.rows)
                view.show(
                    assessment.rows.withPropagation(latest, wrongClocks: laboratory.wrongClocks).filter {
                        $0.state != .removed
                    }, stall: assessment.stall,
                    command: options.command)
                await show(assessment, on: page)
            }
            let isAwaited = !isIntroduced || options.untilPeered != nil && !goal.hasPeered
            if isIntroduced, isAwaited || shown == now, try await isDone(after: now.timeIntervalSince(began)) { return }
            try? await Task.sleep(for: .milliseconds(isAwaited ? 15 : 100))
        }
        unmetGoal = goal.options
        view.end("Stopping.")
    }

    /// Applies the requests, and answers them only when the processes have the new faults and clocks.
    private mutating func handle(_ requests: [ControlServer.Pending], at now: Date) async throws(ClusterError) {
        var replies: [ControlReply] = []
        for pending in requests { replies.append(await reply(to: pending.request, at: now)) }
        defer { for (pending, reply) in zip(requests, replies) { pending.answer(reply) } }
        try await revertAbandonedChange()
        try await advance(now)
    }

    private func show(_ assessment: ClusterHealth.Assessment, on page: ClusterPage) async {
        page.track(assessment.rows, pids: members.map(\.pid), laboratory, at: Date())
        for row in assessment.rows.dropFirst(latest.count) { observations.forks.trace(external: row) }
        await observations.pollPeers(page.isWatched)
        guard page.isWatched else { return }
        var ids = layout.ids
        if let id = laboratory.geth?.nodeID(in: layout) { ids[id] = latest.count }
        var snapshot = NetworkSnapshot(
            assessment.rows, latest, ids: ids, wrongClocks: laboratory.wrongClocks,
            tracked: observations.forks.recentBlocks(upTo: assessment.rows.compactMap(\.height).max() ?? 0))
        snapshot.forkTree = assessment.fork
        snapshot.finalityStall = await laboratory.beacon?.driver.finalityStall
        snapshot.describe(
            health, stall: assessment.stall, regions: options.links?.regions(ofNodes: layout.nodes.count) ?? [])
        snapshot.markFaults(laboratory.reachability, components: assessment.components)
        snapshot.faults = laboratory.shown(at: Date())
        page.publish(snapshot)
    }

    private var introduction: Introduction {
        Introduction(layout: layout, pageURL: pageURL, enrs: enrs, options: options)
    }

    /// Updates the states of nodes that have ended, and starts waiting nodes.
    private mutating func advance(_ now: Date) async throws(ClusterError) {
        for (index, node) in layout.nodes.enumerated() {
            let note = members[index].update(node.name, restart: options.restart, grace: grace, at: now)
            if let note { view.say(note) }
        }
        for line in try await laboratory.enforce(on: &members, at: now) { view.say("Fault " + line) }
        for line in try await laboratory.updateBeacon(members) { view.say(line) }
        if layout.fallbacks.isEmpty, let first = members.indices.first(where: { members[$0].isDead }),
            zip(members, layout.nodes).allSatisfy({
                $1.isRemoved || $0.isDead && !$0.isComingBack && !$0.hasUntestedSettings
            })
        {
            throw .allEnded(members[first].obituary(layout.nodes[first]) ?? "")
        }
        var starting = members.count { $0.state == .starting }
        for (index, node) in layout.nodes.enumerated() where members[index].state == .waiting {
            guard starting < maxStarting else { break }
            starting += 1
            if let upgrade = options.upgrade, members[index].process != nil {
                var settings = node.settings
                settings.executable = upgrade
                try await change(index, to: settings)
            }
            await observations.forget(index)
            members[index].started(
                try NodeProcess(
                    executable: layout.nodes[index].executable(options),
                    arguments: layout.arguments(of: node, options, extra: laboratory.arguments(of: index)),
                    log: node.log),
                at: now)
        }
        if isIntroduced { try writeManifest() }
    }

    /// Prints the introduction as soon as every node has started or died.
    private mutating func introduce(_ began: Date, _ now: Date) throws(ClusterError) {
        guard !isIntroduced else { return }
        let missing = members.firstIndex { $0.state == .starting || $0.state == .waiting }
        if let missing {
            guard now.timeIntervalSince(began) < timeout else {
                throw .notUp(name: layout.nodes[missing].name, seconds: timeout, log: layout.nodes[missing].log)
            }
            return
        }
        // Nobody watches a background cluster, so its command's exit status must report the dead nodes.
        if options.isDetached { try checkAlive() }
        isIntroduced = true
        view.introduce(introduction.lines)
        try writeManifest()
        if options.isDetached { try Background.leaveTerminal(folder: layout.root, command: options.command) }
    }

    /// Protects the logs and data, writes the Prometheus files, and marks the manifest for rewriting.
    mutating func writeFiles() throws(ClusterError) {
        do throws(FileError) { try layout.makeContentPrivate() } catch { throw .folder("\(error)") }
        written = ([], [])
        if options.metrics { try introduction.prometheus.write() }
    }

    private mutating func writeManifest() throws(ClusterError) {
        let pids = members.map(\.pid)
        guard written != (pids, enrs) else { return }
        written = (pids, enrs)
        for path in [layout.manifestPath] + (options.manifest.map { [$0] } ?? []) { try manifest.write(to: path) }
    }

    var manifest: Manifest {
        Manifest(layout, page: pageURL, metrics: options.metrics, enrs: enrs, pids: members.map(\.pid))
    }

    /// The state of each node and of the chain.
    func assess(at now: Date) -> ClusterHealth.Assessment {
        let current: [Observations.Observation?] = latest.map { observation in
            observation.flatMap { now.timeIntervalSince($0.taken) < observations.silenceThreshold ? $0 : nil }
        }
        let rows: [StatusTable.Row] = layout.nodes.indices.map {
            StatusTable.Row(layout.nodes[$0], members[$0], status: current[$0]?.snapshot, isClusterUp: isIntroduced)
        }
        let highest: Observations.Observation? = current.compactMap(\.self).filter { $0.quorum != nil }
            .max { $0.snapshot.number < $1.snapshot.number }
        var assessment = health.assess(
            rows + (laboratory.geth.map { [$0.row] } ?? []), quorum: highest?.quorum, laboratory.reachability,
            laboratory.roster, at: now)
        assessment.fork = observations.forks.fork(
            between: assessment.rows, settled: now - 1 - 2 * observations.interval)
        return assessment
    }

    /// Whether the condition of the options is met. Throws at the timeout, or if it is met while a node is dead.
    private mutating func isDone(after seconds: Double) async throws(ClusterError) -> Bool {
        guard try await goal.isMet(layout, members, latest, after: seconds, timeout: timeout, &view) else {
            return false
        }
        try checkAlive()
        return true
    }

    private func checkAlive() throws(ClusterError) {
        let dead = zip(members, layout.nodes).compactMap { $0.obituary($1) }
        guard dead.isEmpty else { throw .died(dead) }
    }

    /// Stops all nodes, and kills those that don't end in time.
    ///
    /// - Returns: messages about the nodes that failed while stopping.
    private mutating func end() async -> [String] {
        var bad: [String] = []
        for index in members.indices where members[index].isAlive { members[index].stop(at: Date()) }
        while true {
            for (index, node) in layout.nodes.enumerated() {
                let note = members[index].update(node.name, restart: false, grace: grace, at: Date())
                if let note { bad.append(note) }
            }
            guard members.contains(where: \.isAlive) else { return bad }
            try? await Task.sleep(nanoseconds: 50_000_000)
        }
    }

    /// Removes a temporary directory, unless the logs in it may be needed.
    private func leave(failed: Bool) {
        guard layout.folder.isTemporary else { return }
        guard failed || members.contains(where: \.hasCrashed) else { return layout.folder.remove() }
        Console.say("The logs are kept in \(layout.root) until the next cluster fails.")
    }
}
