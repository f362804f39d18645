import Foundation
import StarlingEthRuntime
import StarlingFaults
import StarlingFiles
import StarlingLab
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO
import StarlingVirtualNetwork

/// The fault injection of a running cluster: it keeps the active faults, and gives each node and proxy its
/// `ProcessFaults`.
///
/// It also runs the simulated beacon chain, and manages *external nodes*: other clients, such as go-ethereum, that
/// reach the nodes through fault-injecting proxies.
struct Laboratory {
    private(set) var roster: Roster
    private(set) var geth: GethNode?
    /// Nil unless the consensus is proof of stake.
    private(set) var beacon: ClusterBeacon?
    private var faults = FaultList()
    private var layout: ClusterLayout
    /// The latency model of the links; nil if the cluster has none.
    private var geography: VirtualNetwork?
    /// The faults that were last sent to the nodes and proxies; nil at the start, and after a node was added.
    private var told: [Disruption]?
    private var writtenFaults: [ProcessFaults?]
    /// The external nodes, in the order of the roster.
    private var externalNodes: [(board: FaultBoard, proxies: [FaultyProxy])] = []

    private static let maxExternalNodes = 16
    /// The number of nodes, from the first, for which an external node gets a proxy. go-ethereum dials no more.
    private static let maxProxies = 16

    init(_ layout: ClusterLayout, _ options: ClusterOptions) {
        let count = layout.nodes.count
        self.layout = layout
        roster = Roster(
            nodes: count, signers: layout.record.signerCount, regions: options.links?.regions(ofNodes: count) ?? [])
        writtenFaults = Array(repeating: nil, count: count)
        geography = options.links.map { model in
            var network = VirtualNetwork(model, seed: layout.record.seed ?? 1)
            for _ in 0..<count { network.add(now: Instant(nanoseconds: 0)) }
            return network
        }
        for node in layout.nodes { unlink(FaultReceiver.penaltiesPath(in: node.datadir)) }
        if layout.record.isProofOfStake { beacon = ClusterBeacon(layout, nodeOptions: options.nodeOptions) }
        adopt(layout)
    }

    /// Applies a membership change. External nodes come after the cluster's own, so a new node shifts their indices.
    mutating func adopt(_ layout: ClusterLayout) {
        self.layout = layout
        let nodes = layout.nodes
        let old = roster
        roster = Roster(nodes: nodes.count, signers: 0, regions: geography?.model.regions(ofNodes: nodes.count) ?? [])
        // The old roster has accepted these names.
        for name in old.names.dropFirst(old.ownCount) { try? roster.add(name) }
        roster.update(
            signers: Set(nodes.indices.filter { nodes[$0].signerKey != nil }),
            removed: Set(nodes.indices.filter { nodes[$0].isRemoved }))
        for index in old.ownCount..<nodes.count {
            writtenFaults.append(nil)
            geography?.add(now: Instant(nanoseconds: 0))
            faults.insertNode(at: index)
            told = nil
        }
    }

    /// A node's command-line options for the beacon chain and for fault injection.
    func arguments(of index: Int) -> [String] {
        (beacon?.arguments(of: layout.nodes[index].name) ?? [])
            + ["--\(FaultReceiver.option)", "\(index)/\(layout.nodes.count)"]
    }

    mutating func apply(_ change: FaultChange, at now: Date) throws(Misstatement) {
        try faults.apply(change, roster, at: now)
    }

    /// Applies the change of a `disrupt` request. One that deletes the last copy of a kept chain must be forced.
    mutating func apply(_ request: ControlRequest, _ members: [ClusterMember], at now: Date) throws(Misstatement) {
        if request.isForced != true, let warning = try lossWarning(of: request, members) {
            throw Misstatement("\(warning); add --force to '\(ProgramName.invoked) cluster disrupt' to allow it")
        }
        if let change = request.change { try apply(change, at: now) }
    }

    /// Returns a warning if the change of a request wipes the last nodes that have the blocks of a kept chain.
    func lossWarning(of request: ControlRequest, _ members: [ClusterMember]) throws(Misstatement) -> String? {
        guard !layout.folder.isTemporary, let change = request.change else { return nil }
        var next: FaultList = faults
        try next.apply(change, roster, at: .distantPast)
        let before: [Disruption] = faults.disruptions
        let after: [Disruption] = next.disruptions
        let intact: [Int] = members.indices.filter {
            !layout.nodes[$0].isRemoved && before.fault(of: $0).life != .wiped
        }
        let wiped: [Int] = intact.filter { after.fault(of: $0).life == .wiped }
        let spared: [Int] = intact.filter { after.fault(of: $0).life != .wiped }
        let copies = ChainCopies(heads: spared.map { members[$0].lastHeight })
        guard !wiped.isEmpty, !copies.areNear(wiped.map { members[$0].lastHeight }) else { return nil }
        return spared.isEmpty
            ? "this deletes every copy of the chain in \(layout.root)"
            : "this may delete blocks of the chain in \(layout.root) that no other node has"
    }

    func shown(at now: Date) -> [ControlReply.Fault] { faults.shown(roster, at: now) }

    var reachability: Connectivity {
        Connectivity(topology: layout.nodes.map(\.wiring).possiblePeers, faults: faults.disruptions)
    }

    /// The nodes whose clock is skewed or drifts.
    var wrongClocks: Set<Int> {
        let disruptions: [Disruption] = faults.disruptions
        return Set(
            layout.nodes.indices.filter { index in
                let fault: NodeFault = disruptions.fault(of: index)
                return fault.skew != 0 || fault.drift != 0
            })
    }

    /// The name of a fault that keeps a node from running.
    func holder(of index: Int) -> String? {
        faults.disruptions.first { [$0].fault(of: index).life != .running }?.name
    }

    /// Applies the active faults to the nodes and proxies.
    ///
    /// - Returns: a message for the user about each fault that has begun or ended.
    mutating func enforce(on members: inout [ClusterMember], at now: Date) async throws(ClusterError) -> [String] {
        faults.expire(at: now)
        let disruptions = faults.disruptions
        let news = told.map { disruptions.news(since: $0, roster) } ?? []
        if told != disruptions {
            told = disruptions
            for (place, external) in externalNodes.enumerated() {
                external.board.set(processFaults(of: roster.ownCount + place))
            }
            try tell(members)
        }
        let isAnySpared = layout.nodes.enumerated().contains { !$1.isRemoved && writtenFaults[$0]?.node.life != .wiped }
        for (index, node) in layout.nodes.enumerated() where !node.isRemoved {
            let life = writtenFaults[index]?.node.life ?? .running
            try await members[index].suffer(
                life, datadir: node.datadir, hasPeers: isAnySpared || !externalNodes.isEmpty)
        }
        return news
    }

    /// Passes the nodes and the faults to the beacon chain, and returns its messages for the user.
    mutating func updateBeacon(_ members: [ClusterMember]) async throws(ClusterError) -> [String] {
        try await beacon?.update(layout, members, geth: geth, faults: faults.disruptions) ?? []
    }

    /// Sets the clocks of the nodes and of the beacon chain forward, and returns the layout with the new offset.
    mutating func advanceClocks(by seconds: UInt64) throws -> ClusterLayout {
        if let external = roster.names.dropFirst(roster.ownCount).first {
            throw Misstatement("the clock of \(external) can't be advanced; use a cluster without other clients")
        }
        try ChainControl.checkOffset(seconds)
        let offset = seconds + (layout.record.clockOffset ?? 0)
        try ChainControl.checkOffset(offset)
        // The offset is stored first: after a crash, clocks that were behind the chain would halt it.
        layout = try layout.settingClockOffset(offset)
        // The caller's next `enforce` passes it to the nodes, and `updateBeacon` then to the beacon chain.
        told = nil
        return layout
    }

    /// Writes the nodes' faults, halts the nodes that they crash or pause, and then signals the change.
    ///
    /// Nothing here waits, so the change reaches all running nodes at once, and a paused one as soon as it resumes.
    private mutating func tell(_ members: [ClusterMember]) throws(ClusterError) {
        var changed: [(member: ClusterMember, life: NodeFault.Life)] = []
        for index in members.indices {
            let processFaults = processFaults(of: index)
            guard processFaults != writtenFaults[index] else { continue }
            writtenFaults[index] = processFaults
            do { try FaultReceiver.leave(processFaults, in: layout.nodes[index].datadir) } catch {
                throw .folder("\(error)")
            }
            changed.append((members[index], processFaults.node.life))
        }
        for (member, life) in changed { member.halt(for: life) }
        for (member, _) in changed { member.process?.send(FaultReceiver.signal) }
    }

    func processFaults(of index: Int) -> ProcessFaults {
        let disruptions = faults.disruptions
        var processFaults = ProcessFaults()
        processFaults.node = disruptions.fault(of: index)
        processFaults.node.skew += Double(layout.record.clockOffset ?? 0)
        if layout.record.isProofOfStake { processFaults.slotSeconds = layout.record.blockTime }
        guard geography != nil || !disruptions.isEmpty else { return processFaults }
        for (other, node) in layout.nodes.enumerated() where other != index {
            let way = way(index, other)
            let link = ProcessFaults.Link(
                outbound: way.adding(disruptions.link(from: index, to: other)),
                inbound: way.adding(disruptions.link(from: other, to: index)))
            for port in node.peerPorts where link != ProcessFaults.Link() { processFaults.links[Int(port)] = link }
        }
        return processFaults
    }

    /// The latency model's delay, jitter and loss between two nodes. The jitter has the same mean as in the simulator.
    private func way(_ index: Int, _ other: Int) -> LinkFault {
        guard let geography, index < roster.ownCount else { return .sound }
        let jitter = geography.model.jitter.inSeconds
        return LinkFault(
            delay: geography.distance(index, other).inSeconds + jitter, jitter: jitter, loss: geography.model.loss)
    }

    // MARK: Other clients

    /// Opens the proxies of an external node, unless they are already open.
    ///
    /// - Returns: the enode URLs with which the external node reaches the nodes.
    mutating func admit(_ name: String) async throws(Misstatement) -> [String] {
        guard layout.record.wiring == .discovery else {
            throw Misstatement(
                "with --topology \(layout.record.wiring) the nodes accept no other peers; omit --topology")
        }
        guard layout.record.clockOffset == nil else {
            throw Misstatement("the chain's time has been advanced, so another client would reject its blocks")
        }
        if !roster.names.dropFirst(roster.ownCount).contains(name) { try await open(name) }
        let place = (roster.names.firstIndex(of: name) ?? 0) - roster.ownCount
        return zip(layout.nodes, externalNodes[place].proxies).filter { !$0.0.isRemoved }.map {
            $0.enode(port: $1.port)
        }
    }

    private mutating func open(_ name: String) async throws(Misstatement) {
        guard externalNodes.count < Self.maxExternalNodes else {
            throw Misstatement("a cluster supports at most \(Self.maxExternalNodes) external clients")
        }
        var grown = roster
        try grown.add(name)
        let board = FaultBoard(
            ownAddress: layout.nodes[0].ip.isLAN && !layout.nodes[0].ip.isLoopback ? layout.nodes[0].ip : nil)
        board.set(processFaults(of: roster.names.count))
        var proxies: [FaultyProxy] = []
        for node in layout.nodes.prefix(Self.maxProxies) {
            do throws(BindError) {
                proxies.append(try await FaultyProxy(to: Endpoint(ip: node.ip, port: node.port), board))
            } catch {
                for proxy in proxies { proxy.close() }
                throw Misstatement("\(error)")
            }
        }
        externalNodes.append((board, proxies))
        roster = grown
    }

    /// Starts go-ethereum, as the first of the other clients.
    mutating func startGeth(_ executable: String) async throws(ClusterError) {
        let peers: [String]
        do throws(Misstatement) { peers = try await admit(GethNode.name) } catch { throw .options("--with: \(error)") }
        geth = try GethNode(executable, layout, peers: peers)
    }

    /// Gives go-ethereum the highest head among the nodes that no partition separates from it.
    func leadGeth(_ rows: [StatusTable.Row]) {
        guard let geth else { return }
        let (external, disruptions) = (roster.ownCount, faults.disruptions)
        let reached = layout.nodes.indices.prefix(Self.maxProxies).filter {
            rows[$0].height != nil && !disruptions.link(from: external, to: $0).isCut
                && !disruptions.link(from: $0, to: external).isCut
        }
        geth.follow(reached.map { rows[$0] }.max { $0.height ?? 0 < $1.height ?? 0 }?.hash)
    }

    func close(within seconds: Double) async {
        await beacon?.driver.stop()
        await geth?.stop(within: seconds)
        for proxy in externalNodes.flatMap(\.proxies) { proxy.close() }
    }
}
