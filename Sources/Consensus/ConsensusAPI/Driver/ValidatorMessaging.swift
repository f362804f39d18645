public import StarlingBlocks
public import StarlingDevP2P

/// A consensus engine that sends messages to all validators, whether they are its peers or are behind sentries and other nodes.
///
/// Each node gets a message in `topicMessage`, and forwards it if the verdict is `accept`. So the engine must validate messages on
/// nodes that aren't validators too.
public protocol ValidatorMessaging: ConsensusDriver {
    /// The topic of the messages, to which the node subscribes.
    static var validatorTopic: Topic { get }
}

extension ValidatorMessaging {
    /// The size in bytes above which a message is announced and fetched, with its block by reference.
    public static var maxSmallMessageBytes: Int { 32 << 10 }

    /// Sends a message to the other validators. Equal messages are delivered once.
    ///
    /// - Parameters:
    ///   - message: at most 1 MiB, apart from the transactions of `block`. The node logs why it refuses a larger one.
    ///   - block: a block whose RLP encoding, or whose body's, is part of the message. Its transactions travel as short IDs, and
    ///     receivers download only those that their pools lack. They stop once they have finalized that height.
    public mutating func sendToValidators(_ message: [UInt8], carrying block: Block? = nil) {
        chain.validatorRequests.append(.send(message, block))
    }

    /// Keeps an early message, and passes it to `topicMessage` again after the next `chainChanged`. Return the result as the verdict.
    ///
    /// The node keeps up to 24 MiB or 1,536 messages per peer, for two minutes.
    public mutating func postpone(_ message: TopicMessage) -> TopicVerdict {
        chain.validatorRequests.append(.postpone(message))
        return .later
    }

    /// Drops a message that wasn't checked, for example because its sender has exceeded a quota. Return the result as the verdict.
    ///
    /// After `ignore`, the message would count as seen, and its sender could hide it. After this, other peers' copies still arrive.
    @discardableResult
    public mutating func discard(_ id: TopicMessageID) -> TopicVerdict {
        chain.validatorRequests.append(.discard(id))
        return .later
    }

    /// Whether `sendToValidators` accepts a message of this size. It always accepts a block that passed
    /// `ChainPort.judge`, with up to 256 KiB of further data.
    public static func canSend(byteCount: Int, carrying block: @autoclosure () -> Block?) -> Bool {
        guard byteCount > BlockLimits.maxEnvelopeBytes else { return true }
        guard let block = block(), block.isProposable else { return false }
        return block.transactions.reduce(byteCount) { $0 - $1.size } <= BlockLimits.maxEnvelopeBytes
    }

    /// The value for `BlockDraft.maxTransactionBytes` of a block that is sent to the validators.
    ///
    /// It is 7 MiB, or 512 KiB for a retry, because the failed proposal may have been too large to arrive in time.
    ///
    /// - Parameter isRetry: whether an earlier proposal for this height has failed.
    public func maxProposalBytes(isRetry: Bool) -> Int {
        isRetry ? 512 << 10 : BlockLimits.maxBuiltTransactionBytes
    }
}

extension Peer {
    /// Whether `sendToValidators` reaches this peer with messages above 1 MiB.
    public var fetchesValidatorMessages: Bool { shared.contains { $0.name == "st.bft" } }
}

/// A call of `ValidatorMessaging`, which the node performs after the engine's handler returns.
package indirect enum ValidatorRequest: Sendable {
    case send([UInt8], Block?)
    case postpone(TopicMessage)
    case discard(TopicMessageID)
    /// Delivers the postponed messages again.
    case resume
}
