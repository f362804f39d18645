package import StarlingBlocks
import StarlingEthCrypto
package import StarlingExecution
package import StarlingPrimitives
package import StarlingStorage

/// The result of executing a block on its parent's state: the receipts, and the state changes, which aren't stored yet.
///
/// The result doesn't depend on the seal, so importing a block that was built or validated before sealing doesn't
/// execute it again.
public struct BlockExecution: Sendable {
    private let parent: Hash32
    private let transactionsRoot: Hash32
    private let withdrawalsRoot: Hash32?
    private let context: BlockContext
    package let outcome: ExecutionOutcome
    package let receiptsRoot: Hash32
    /// The sender of each transaction.
    package let senders: [Address]
    /// The block's state changes.
    package let state: StateDiff
    /// The post-state of the accounts that the block may have changed. Their storage roots may be stale.
    package let accounts: [Address: Account]

    /// - Parameters:
    ///   - header: the block's header, with the roots of its body.
    ///   - state: the state after the block. This commits its changes.
    /// - Throws: the errors of `WorldState.commit`.
    package init(
        _ header: Header, context: BlockContext, outcome: ExecutionOutcome, senders: [Address], state: inout WorldState
    ) throws(ExecutionError) {
        parent = header.parentHash
        transactionsRoot = header.transactionsRoot
        withdrawalsRoot = header.withdrawalsRoot
        self.context = context
        self.outcome = outcome
        self.senders = senders
        // Another core hashes the receipts while this one updates the state tries.
        let root: BackgroundMap<Hash32> = BackgroundMap(count: 1, chunkSize: 1, isLarge: outcome.receipts.count >= 64) {
            _ in outcome.receiptsRoot
        }
        accounts = state.uncommittedAccounts
        self.state = try state.commit()
        receiptsRoot = root[0]
    }

    /// Whether this is the result for the header's block: parent, body and context all match.
    package func isOf(_ header: Header, context: BlockContext) -> Bool {
        parent == header.parentHash && transactionsRoot == header.transactionsRoot
            && withdrawalsRoot == header.withdrawalsRoot && self.context == context
    }

    /// Whether the header commits to the block's access list (EIP-7928).
    package func hasAccessList(of header: Header) -> Bool {
        outcome.accessList.map { Keccak256.hash($0) } == header.blockAccessListHash
    }

    /// Returns the first post-execution check that the header fails; nil if it passes all.
    package func brokenRule(of header: Header) -> BlockRule? {
        if outcome.gasUsed != header.gasUsed { return .gasUsed }
        if outcome.blobGasUsed != header.blobGasUsed ?? 0 { return .blobGasUsed }
        if outcome.bloom != header.logsBloom { return .logsBloom }
        if receiptsRoot != header.receiptsRoot { return .receiptsRoot }
        if outcome.requests.map(ExecutionRequests.hash) != header.requestsHash { return .requestsHash }
        return state.root == header.stateRoot ? nil : .stateRoot
    }
}
