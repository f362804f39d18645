public import Chain
import Consensus
public import DevP2P
public import Gossip
public import NodeCore
public import Primitives

// The chain's part of the adapter between public and internal commands and events. The rest is in
// NodeCore/ReleasedTypes.swift, which can't name the chain's types.

extension ChainCommand {
    /// Returns nil for a payload that isn't a command of the chain itself.
    package init?(_ payload: any Sendable) {
        guard let command = Payload.open(payload) ?? Payload.open(payload).map(Self.init(released:)) else { return nil }
        self = command
    }

    private init(released command: EthCommand) {
        switch command {
        case .submit(let transaction, let receiver): self = .submit(Submission(transaction, receiver))
        case .request(let request, let receiver): self = .request(request, receiver)
        case .call(let call): self = .call(call)
        case .follow(let hash, let blocks, let receiver): self = .follow(hash, blocks, receiver)
        }
    }
}

extension NodeInput {
    package static func chain(_ command: ChainCommand) -> NodeInput { .command(EthNode.name, command) }

    /// Submits a local transaction.
    ///
    /// - Parameter receiver: gets the transaction's hash or the reason for its rejection; nil if the node stops first.
    public static func submit(
        _ transaction: Transaction, _ receiver: ReplyTo<Result<Hash32, PoolError>?> = ReplyTo { _ in }
    ) -> NodeInput {
        .command(EthNode.name, EthCommand.submit(PooledTransaction(transaction), receiver))
    }
}

extension ChainEvent {
    /// Returns nil for an event of the kernel or of another host.
    package init?(_ event: NodeEvent) {
        guard case .capability(EthNode.name, let payload) = event else { return nil }
        self.init(payload: payload)
    }

    package init(payload: any Sendable) {
        if let event = Payload.open(payload, as: EthNodeEvent.self) {
            self = .chain(event)
        } else if let report = Payload.open(payload, as: LocalTransactionReport.self) {
            self = .localTransactions(report)
        } else if let fault = Payload.open(payload, as: ProgramFault.self) {
            self = .pluginFailed(fault)
        } else {
            self = Payload.open(payload) ?? .engine(payload)
        }
    }

    /// The payload that applications receive in `NodeEvent.capability`.
    var payload: any Sendable {
        switch self {
        case .chain(let event): event
        case .localTransactions(let report): report
        case .pluginFailed(let fault): fault
        case .engine(let payload): payload
        case .unknownCommand, .transactionTimedOut, .blockTimedOut, .indexing, .conflictingFinality,
            .finalizedBlockAbandoned,
            .signingResumed:
            self
        }
    }
}

extension NodeEvent {
    /// The chain event that this event carries; nil for any other event.
    public var ofChain: EthNodeEvent? {
        if case .capability(_, let payload) = self { Payload.open(payload) } else { nil }
    }
}
