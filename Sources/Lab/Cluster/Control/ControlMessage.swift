import Foundation
import StarlingBlocks
package import StarlingFaults
package import StarlingJSONRPC
import StarlingPrimitives

/// A request from another terminal to a running cluster.
package struct ControlRequest: Codable, Sendable {
    package enum Command: String, Codable, Sendable {
        case status, info, stop, start, pause, resume, disrupt, join, add, remove, configure, advance, orphan
    }

    package var command: Command
    /// The names of nodes, such as `node3` or `3`; empty for `status` and `info`. For `join`, the name of the client.
    package var nodes: [String]
    /// The change that `disrupt` makes. With `status`, it is only assessed; see `ControlReply.lossWarning`.
    package var change: FaultChange?
    /// Whether `disrupt` may delete the last copy of a kept chain.
    package var isForced: Bool?
    /// The node's settings, for `add` and `configure`. After `configure`, they apply from the node's next start.
    var settings: NodeSettings?
    /// The settings that the cluster stores while `settings` are unproven; nil once they are proven.
    ///
    /// Settings are *unproven* until the `MembershipChange` has seen the node work with them. If the cluster or the
    /// command is killed before that, the node returns to the fallback.
    var fallback: NodeSettings?
    /// For `advance`, the seconds. For `orphan`, the number of the block.
    var number: UInt64?
    /// For `orphan`, the hash of the block.
    var hash: String?

    var block: BlockID { BlockID(number: number ?? 0, hash: hash.flatMap { Hash32(hex: $0) } ?? .zero) }

    package init(_ command: Command, nodes: [String] = []) {
        self.command = command
        self.nodes = nodes
    }

    package init(_ change: FaultChange) {
        self.init(.disrupt)
        self.change = change
    }
}

/// The reply of a cluster.
package struct ControlReply: Codable, Sendable {
    /// The state of one node.
    package struct Node: Codable, Sendable {
        package var name: String
        package var state: NodeState
        /// The node's exit status and the last line of its log; nil if it isn't dead.
        package var note: String?
        package var rpc: String
        package var pid: Int32?
        package var height: UInt64?
        package var peers: Int?
        /// `cut off`, `no peers`, `behind` or `stalled` if the node responds but doesn't follow the chain. Views show
        /// it instead of `state`.
        package var condition: String?
        var hash: String?
        /// The address of its validator key.
        var validator: String?
        /// Whether that key is in the current validator set. Only `addValidatorSet` sets it.
        var isValidator: Bool?
        /// The path of its IPC socket.
        var ipc: String?
        var executable: String?
        /// Its last known finalized block, even if it is down.
        var finalized: PolledStatus.Checkpoint?
        /// Its node ID.
        package var id: String?

        package var isRemoved: Bool { state == .removed }
        package var client: RPCClient? { URL(string: rpc).map { RPCClient(url: $0, socket: ipc) } }

        /// Whether it was stopped or paused on purpose.
        var isAway: Bool { [.paused, .stopping, .stopped, .removed].contains(state) }
    }

    /// An active fault.
    package struct Fault: Codable, Sendable {
        package let name: String
        package let text: String
        /// Nil if it lasts until it is cleared.
        package let secondsLeft: Int?
    }

    /// The reason why the request was refused; nil if it succeeded.
    package var refusal: String?
    package var folder: String
    package var nodes: [Node]
    /// The manifest as JSON; only for `info`.
    package var manifest: String?
    /// Only for `join`.
    package var joinInfo: JoinInfo?
    /// The active faults. This and the following properties are missing in the replies of earlier releases.
    package var faults: [Fault]?
    /// Nil while the chain produces blocks.
    package var stall: ChainStall?
    /// Nil while all responding nodes are on one chain.
    package var fork: ForkTree?
    /// A sentence for the user; nil unless a proof-of-stake chain has stopped finalizing.
    package var finalityStall: String?
    /// A sentence for the user if the request's `change` deletes the last copy of a kept chain.
    package var lossWarning: String?
    var roster: Roster?
    /// The dashboard's URL.
    var page: String?
    var consensus: String?
    var blockTime: UInt64?
    var topology: String?
    /// The highest head of any node, including the last known head of one that is down.
    var highestBlock: UInt64?
    /// The nodes that haven't reported a head since the cluster started.
    var unknownHeads: [String]?
    /// The settings of the cluster's own nodes, by index.
    var settings: [NodeSettings]?
    /// Whether a node has unproven settings, which the cluster reverts unless a change is running.
    var hasUnprovenSettings: Bool?

    /// - Throws: `control` if there is no reply, or if it is a refusal.
    static func accepted(_ reply: ControlReply?) throws(ClusterError) -> ControlReply {
        guard let reply else { throw .control("the cluster is not responding; it may be suspended or shutting down") }
        if let refusal = reply.refusal { throw .control(refusal) }
        return reply
    }

    /// Requests the validator set from a node, sets each node's `isValidator`, and returns the set as a line for the
    /// user.
    package mutating func addValidatorSet() async -> String {
        let census = (try? await ValidatorCensus.take(self)) ?? ValidatorCensus(status: self)
        if let validators = census.validatorIndices {
            for index in nodes.indices { nodes[index].isValidator = validators.contains(index) }
        }
        return census.summary
    }

    mutating func setHeads(_ heights: [UInt64?]) {
        highestBlock = heights.compactMap(\.self).max()
        unknownHeads = heights.indices.filter { heights[$0] == nil }.map(Roster.name)
    }

    /// The names of the nodes, and of groups of them.
    package var names: Roster { roster ?? Roster(nodes: nodes.count, signers: 0) }
}
