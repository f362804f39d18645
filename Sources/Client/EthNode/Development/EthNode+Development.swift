import StarlingEngines
import StarlingGossip

// The commands of a development chain's user.
extension EthNode {
    mutating func handle(_ command: DevelopmentCommand) {
        let isOpen = configuration.consensus is Development && !chain.isClosed
        switch command {
        case .clearPool(let receiver):
            guard isOpen else { return node.reply(nil, to: receiver) }
            transactions.clear(&node)
            node.reply((), to: receiver)
        case .remove(let hashes, let receiver):
            guard isOpen else { return node.reply(nil, to: receiver) }
            transactions.local.forget(hashes, in: &transactions.pool)
            node.updateConsensusView(of: transactions.pool)
            node.reply((), to: receiver)
        case .setLimits(let limits, let receiver):
            guard isOpen else { return node.reply(nil, to: receiver) }
            transactions.chosenLimits = limits
            transactions.updatePool(&node)
            node.reply((), to: receiver)
        case .change(let change, let receiver):
            guard isOpen else { return node.reply(nil, to: receiver) }
            chain.enqueue(change, for: receiver)
        }
    }

    /// Completes a change. If the head has changed, `headMoved` has already been called.
    mutating func changeCompleted(_ result: ChainJobResult, for receiver: ChainQueue.ChangeReceiver) {
        // Cached results belong to the previous state, even if the head is the same.
        chain.tip.discardExecutions()
        if result.outcome.newHead == nil { transactions.headMoved(result, &node) }
        node.reply(result.change, to: receiver)
    }
}
