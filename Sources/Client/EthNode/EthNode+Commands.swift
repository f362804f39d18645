import StarlingDevP2P
import StarlingEngines
import StarlingGossip
import StarlingNodeCore
import StarlingSync

// Dispatches the commands of the application and the kernel.
extension EthNode {
    mutating func commandReceived(_ payload: any Sendable) {
        // Comparing types is much cheaper than a failing cast.
        if type(of: payload) == ChainCommand.self, let command = payload as? ChainCommand {
            handle(command)
        } else if let command = payload as? HostCommand {
            handle(command)
        } else if node.hosts.consensus.accepts(command: payload) {
            node.call(.consensus, .commandReceived(payload))
        } else {
            node.emit(.unknownCommand(type: "\(type(of: payload))"))
        }
    }

    private mutating func handle(_ command: HostCommand) {
        switch command {
        case .pieces(let event): if let block = pieces?.handle(event, pool: transactions.pool, &node) { receive(block) }
        case .socket: break
        case .topic(let event): node.notifyConsensus(.topic(event), transactions.pool)
        }
    }

    private mutating func handle(_ command: ChainCommand) {
        switch command {
        case .submit(let submission): transactions.submit(submission, &node)
        case .request(_, let receiver) where chain.isClosed: node.reply(nil, to: receiver)
        case .request(let request, let receiver): handle(request, from: .external(receiver))
        case .call(let call): node.notifyConsensus(.called(call), transactions.pool)
        case .follow(let hash, let blocks, let receiver):
            sync.follow(hash, blocks, &node)
            node.reply((), to: receiver)
        case .development(let command): handle(command)
        case .allowSenders(let senders): transactions.allow(Set(senders), &node)
        case .awaitReady(let count, let receiver): transactions.readyLog.waiters.append((count, receiver))
        case .resumeSigning(let isForced, let receiver):
            signing.resume(isForced: isForced, for: receiver, chain, sync.downloads.blocks, &node)
        case .dropOnReorganization(let hashes): transactions.local.unwanted = Set(hashes)
        case .historyStored: sync.historyStored(&chain, now: node.now)
        case .diskLow(let isLow): sync.backfill.setDiskLow(isLow, &sync.downloads, now: node.now)
        }
    }
}
