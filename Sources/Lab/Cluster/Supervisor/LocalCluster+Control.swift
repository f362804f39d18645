import Foundation
import StarlingEthCrypto
import StarlingFaults
import StarlingFiles
import StarlingPrimitives
import StarlingVirtualNetwork

extension LocalCluster {
    /// Handles a control request. If it is refused for one node, it has no effect on any.
    mutating func reply(to request: ControlRequest, at now: Date) async -> ControlReply {
        var reply = ControlReply(refusal: nil, folder: layout.root, nodes: [])
        do {
            reply.lossWarning = try laboratory.lossWarning(of: request, members)
            switch request.command {
            case .status: break
            case .info: reply.manifest = manifest.text
            case .stop, .start, .pause, .resume: try carryOut(request, now)
            case .add: try await add(request.settings ?? NodeSettings(), fallback: request.fallback)
            case .remove, .configure:
                for index in try indices(request) {
                    try await change(index, to: request.settings, fallback: request.fallback)
                    members[index].hasUntestedSettings = !members[index].isAlive
                }
            case .disrupt: try laboratory.apply(request, members, at: now)
            case .advance: layout = try laboratory.advanceClocks(by: request.number ?? 0)
            case .orphan: try await laboratory.beacon?.driver.orphan(request.block)
            case .join:
                let name = request.nodes.first ?? ""
                reply.joinInfo = JoinInfo(name, layout, staticNodes: try await laboratory.admit(name))
            }
        } catch {
            reply.refusal = "\(error)"
        }
        let assessment: ClusterHealth.Assessment = assess(at: now)
        (reply.nodes, reply.stall, reply.page) = (.init(assessment.rows, of: self), assessment.stall, pageURL)
        (reply.roster, reply.faults) = (laboratory.roster, laboratory.shown(at: now))
        reply.fork = assessment.fork
        reply.finalityStall = await laboratory.beacon?.driver.finalityStall
        reply.consensus = layout.record.consensusName
        reply.settings = layout.nodes.map(\.settings)
        reply.hasUnprovenSettings = !layout.fallbacks.isEmpty
        reply.setHeads(members.map(\.lastHeight))
        reply.blockTime = layout.record.blockTime
        reply.topology = layout.record.wiring.description
        return reply
    }

    private mutating func add(_ settings: NodeSettings, fallback: NodeSettings?) async throws(ClusterError) {
        guard layout.nodes.count < ClusterOptions.maxNodes, Machine.lack(nodes: 1) == nil else {
            throw .control(
                "a node needs 32 MB of free memory, and a cluster has at most \(ClusterOptions.maxNodes) nodes")
        }
        try adopt(layout.changing(layout.nodes.count, to: settings, options, fallback: fallback))
        members.append(ClusterMember())
        if let client = layout.nodes.last?.client { await observations.add(client) }
        (latest, enrs) = await observations.all()
        view.say("Added \(Roster.name(members.count - 1)).")
        try writeFiles()
    }

    /// Replaces a node's settings, or removes the node and its database if `new` is nil.
    mutating func change(_ index: Int, to new: NodeSettings?, fallback: NodeSettings? = nil) async throws(ClusterError)
    {
        let node = layout.nodes[index]
        var settings = new ?? NodeSettings()
        settings.isRemoved = new == nil
        try adopt(layout.changing(index, to: settings, options, fallback: fallback))
        guard settings.isRemoved else { return }
        try await members[index].suffer(.wiped, datadir: node.datadir)
        await observations.remove(index)
        view.say("Removed \(node.name).")
        try writeFiles()
    }

    /// Rolls back the unproven settings of a killed `add`, `remove` or `restart`, and restarts a node that it stopped.
    mutating func revertAbandonedChange() async throws(ClusterError) {
        guard let (index, fallback) = layout.fallbacks.first, !layout.folder.isChanging else { return }
        if case .stopping = members[index].state { return }
        view.say("A change of \(Roster.name(index)) was abandoned, and is rolled back.")
        if !fallback.isRemoved, fallback != layout.nodes[index].settings || !members[index].isAlive {
            await members[index].killAndRestart()
        }
        try await change(index, to: fallback.isRemoved ? nil : fallback)
    }

    private mutating func adopt(_ changed: ClusterLayout) {
        layout = changed
        laboratory.adopt(changed)
        health.addresses = ClusterHealth(changed, hasGeth: options.geth != nil, pollInterval: 0).addresses
    }

    private func indices(_ request: ControlRequest) throws(Misstatement) -> [Int] {
        var indices: [Int] = []
        for name in request.nodes {
            guard let index = layout.nodes.firstIndex(where: { $0.name == name || $0.name == "node" + name }) else {
                throw Misstatement("there is no node '\(name)'; the nodes are node1 to node\(layout.nodes.count)")
            }
            if let refusal = refusal(of: request, index) { throw Misstatement(refusal) }
            indices.append(index)
        }
        return indices
    }

    private mutating func carryOut(_ request: ControlRequest, _ now: Date) throws(Misstatement) {
        let indices = try indices(request)
        for index in indices { members[index].perform(request.command, at: now) }
        view.say("Request: \(request.command.rawValue) \(indices.map(Roster.name).joined(separator: ", ")).")
    }

    /// The reason why a command is refused for a node; nil if it is allowed, or has no effect.
    private func refusal(of request: ControlRequest, _ index: Int) -> String? {
        let (name, member) = (layout.nodes[index].name, members[index])
        guard !layout.nodes[index].isRemoved else { return "\(name) was removed" }
        // Settings without a fallback only apply from the next start, so they don't need the node to run.
        if request.command != .remove, request.command != .configure || request.fallback != nil,
            let fault = laboratory.holder(of: index)
        {
            return
                "\(name) is held by an active fault; clear it with '\(ProgramName.invoked) cluster disrupt clear \(fault)'"
        }
        return member.refusal(of: request.command, name: name)
    }
}

extension [ControlReply.Node] {
    fileprivate init(_ rows: [StatusTable.Row], of cluster: LocalCluster) {
        let (nodes, members) = (cluster.layout.nodes, cluster.members)
        self = zip(rows, members.map(\.pid) + [cluster.laboratory.geth?.pid]).map { row, pid in
            let node = nodes.first { $0.name == row.name }
            return ControlReply.Node(
                name: row.name, state: row.state, note: row.note, rpc: row.url, pid: pid, height: row.height,
                peers: row.height == nil ? nil : row.peers, condition: row.condition?.rawValue,
                hash: row.hash.isEmpty ? nil : row.hash, validator: node?.signerKey?.publicKey.address.checksummed,
                ipc: node?.socket, executable: node.map { $0.executable(cluster.options) },
                finalized: zip(nodes, members).first { $0.0.name == row.name }?.1.lastFinalized,
                id: node?.key.publicKey.nodeID.hex)
        }
    }
}

extension ClusterMember {
    fileprivate mutating func perform(_ command: ControlRequest.Command, at now: Date) {
        switch command {
        case .stop: stop(at: now)
        case .start: if !isAlive { wait() }
        case .pause: process?.suspend()
        case .resume: process?.resume()
        case .status, .info, .disrupt, .join, .add, .remove, .configure, .advance, .orphan: break
        }
    }

    /// The reason why the state of the process rules out a command; nil if it does not.
    fileprivate func refusal(of command: ControlRequest.Command, name: String) -> String? {
        switch command {
        case .start:
            if case .stopping = state { return "\(name) is still stopping; try again in a few seconds" }
            return isSuspended ? "\(name) is paused; use '\(ProgramName.invoked) cluster resume \(name)'" : nil
        case .pause, .resume:
            return isAlive ? nil : "\(name) isn't running; use '\(ProgramName.invoked) cluster start \(name)'"
        case .stop, .status, .info, .disrupt, .join, .add, .remove, .configure, .advance, .orphan: return nil
        }
    }
}
