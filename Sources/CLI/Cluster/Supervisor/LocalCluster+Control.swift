import Faults
import Foundation

extension LocalCluster {
    /// Carries out a request of another terminal. If it is refused for one node, it has no effect on any.
    mutating func reply(to request: ControlRequest, at now: Date) async -> ControlReply {
        var reply = ControlReply(refusal: nil, folder: layout.root, nodes: [])
        do throws(Misstatement) {
            switch request.command {
            case .status: break
            case .info: reply.manifest = manifest.text
            case .stop, .start, .pause, .resume: try carryOut(request, now)
            case .disrupt: if let change = request.change { try laboratory.apply(change, at: now) }
            case .join:
                let name = request.nodes.first ?? ""
                reply.joinInfo = JoinInfo(name, layout, staticNodes: try await laboratory.admit(name))
            }
        } catch {
            reply.refusal = "\(error)"
        }
        let assessment: ClusterHealth.Assessment = assess(at: now)
        (reply.nodes, reply.stall, reply.page) = (controlNodes(assessment.rows), assessment.stall, pageURL)
        (reply.roster, reply.faults) = (laboratory.roster, laboratory.shown(at: now))
        reply.fork = assessment.fork
        return reply
    }

    private mutating func carryOut(_ request: ControlRequest, _ now: Date) throws(Misstatement) {
        var indices: [Int] = []
        for name in request.nodes {
            guard let index = layout.nodes.firstIndex(where: { $0.name == name || $0.name == "node" + name }) else {
                throw Misstatement("there is no node '\(name)'; the nodes are node1 to node\(layout.nodes.count)")
            }
            if let refusal = refusal(of: request.command, index) { throw Misstatement(refusal) }
            indices.append(index)
        }
        for index in indices { carryOut(request.command, index, now) }
        view.say("Request: \(request.command.rawValue) \(indices.map(Roster.name).joined(separator: ", ")).")
    }

    /// The reason why a command can't be carried out for a node; nil if it can, or if it has no effect.
    private func refusal(of command: ControlRequest.Command, _ index: Int) -> String? {
        let (name, member) = (layout.nodes[index].name, members[index])
        if let fault = laboratory.holder(of: index) {
            return "\(name) is held by an active fault; clear it with 'starling cluster disrupt clear \(fault)'"
        }
        switch command {
        case .start:
            if case .stopping = member.state { return "\(name) is still stopping; try again in a few seconds" }
            return member.isSuspended ? "\(name) is paused; use 'starling cluster resume \(name)'" : nil
        case .pause, .resume:
            return member.isAlive ? nil : "\(name) isn't running; use 'starling cluster start \(name)'"
        case .stop, .status, .info, .disrupt, .join: return nil
        }
    }

    private mutating func carryOut(_ command: ControlRequest.Command, _ index: Int, _ now: Date) {
        switch command {
        case .stop: members[index].stop(at: now)
        case .start: if !members[index].isAlive { members[index].wait() }
        case .pause: members[index].process?.suspend()
        case .resume: members[index].process?.resume()
        case .status, .info, .disrupt, .join: break
        }
    }

    private func controlNodes(_ rows: [StatusTable.Row]) -> [ControlReply.Node] {
        zip(rows, members.map(\.pid) + [laboratory.geth?.pid]).map { row, pid in
            ControlReply.Node(
                name: row.name, state: row.state, note: row.note, rpc: row.url, pid: pid, height: row.height,
                peers: row.height == nil ? nil : row.peers, condition: row.condition?.rawValue)
        }
    }
}
