package import StarlingEngines
package import StarlingGossip
public import StarlingNodeCore
package import StarlingPrimitives

/// An event of the chain. The log, the simulator's scenarios and the recorder switch over it exhaustively.
package enum ChainEvent: Sendable {
    case chain(EthNodeEvent)
    case localTransactions(LocalTransactionReport)
    /// An external consensus plugin has failed or detached.
    case pluginFailed(ProgramFault)
    /// An event of any other consensus engine, of a type that only the engine knows.
    case engine(any Sendable)
    /// A command was ignored, because neither the chain nor its engine accepts its type.
    case unknownCommand(type: String)
    /// A transaction exceeded the time limit for building a block, and is excluded from this node's blocks until
    /// `retryAfter` has passed.
    case transactionTimedOut(Hash32, sender: Address, retryAfter: Duration)
    /// A peer's block exceeded the time limit for an import.
    case blockTimedOut(ImportTimeout)
    /// Logs and state history are being indexed in the background. The last event has no blocks left.
    case indexing(blocksLeft: Int)
    case conflictingFinality(FinalityConflict)
    /// The consensus client has chosen a branch that doesn't contain a block that it had finalized.
    case finalizedBlockAbandoned(number: UInt64)
    /// A suspended validator may sign again (see `SigningGate`).
    case signingResumed(head: UInt64)
}

extension ChainEvent {
    /// Returns nil for an event of the kernel or of another host.
    package init?(_ event: NodeEvent) {
        guard case .capability(EthNode.name, let payload) = event else { return nil }
        self.init(payload: payload)
    }

    package init(payload: any Sendable) {
        switch payload {
        case let event as EthNodeEvent: self = .chain(event)
        case let report as LocalTransactionReport: self = .localTransactions(report)
        case let fault as ProgramFault: self = .pluginFailed(fault)
        case let event as ChainEvent: self = event
        default: self = .engine(payload)
        }
    }

    /// The payload that applications receive in `NodeEvent.capability`, and read with `event(of:)`.
    var payload: any Sendable {
        switch self {
        case .chain(let event): event
        case .localTransactions(let report): report
        case .pluginFailed(let fault): fault
        case .engine(let payload): payload
        case .unknownCommand, .transactionTimedOut, .blockTimedOut, .indexing, .conflictingFinality,
            .finalizedBlockAbandoned, .signingResumed:
            self
        }
    }
}

extension NodeEvent {
    /// The chain event that this event carries; nil for any other event.
    public var ofChain: EthNodeEvent? {
        if case .capability(EthNode.name, let payload) = self { payload as? EthNodeEvent } else { nil }
    }
}
