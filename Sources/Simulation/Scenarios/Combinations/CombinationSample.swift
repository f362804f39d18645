package import Chain
import EthNode
package import Primitives
import RLP

/// The state of a `CombinationNetwork` at one moment, as its operator sees it.
package struct CombinationSample: Sendable {
    package struct Reading: Sendable {
        package var height: UInt64
        package var hash: Hash32
        package var parentHash: Hash32?
        /// The QBFT round that decided the head.
        var round: UInt64 = 0
        /// The bytes of the head's extra data that neither its hash nor a seal covers.
        var padding: Int = 0
        /// The validators of the next block; empty if the node doesn't know them.
        package var validators: [Address] = []
        /// The nonces of `CombinationLoad.senders`; empty while the node has no state.
        package var nonces: [UInt64] = []
        package var hasPendingTransactions: Bool = false
        /// The reasons that `/health` gives; empty if it reports a healthy node.
        package var healthProblems: [String] = []
        /// The offences for which the node has recently penalized peers, from its peer events.
        package var offences: [(peer: NodeID?, label: String)] = []

        package init(height: UInt64, hash: Hash32) {
            self.height = height
            self.hash = hash
        }

        /// Reads the consensus fields of the head.
        package mutating func inspect(_ header: Header) {
            guard let extra = header.bft else { return }
            round = extra.round
            padding = header.extraData.count - extra.rlp.count
        }

        /// Whether the validator has suspended signing until its operator runs `validators resume`.
        var isSuspended: Bool { healthProblems.contains { $0.contains(SigningStatus.command) } }

        /// Whether the node's chain has reached these nonces, one for each of `CombinationLoad.senders`.
        func hasMined(_ wanted: [UInt64]) -> Bool { nonces.elementsEqual(wanted, by: >=) }
    }

    /// The nodes that respond.
    package var readings: [Int: Reading] = [:]
    /// The warnings and errors that nodes have logged since the last sample.
    package var warnings: [(node: Int, text: String)] = []
    /// Unexpected exits and refused calls.
    package var failures: [String] = []

    /// The number of faults that each misbehaving node has injected.
    package var injected: [Int: Int] = [:]

    package init() {}

    /// Returns the reading of the node with the highest head, among those that know the validators.
    func best(of nodes: [Int]) -> Reading? {
        nodes.compactMap { readings[$0] }.filter { !$0.validators.isEmpty }.max { $0.height < $1.height }
    }
}
