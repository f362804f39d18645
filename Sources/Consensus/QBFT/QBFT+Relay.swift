import DevP2P
import EthCrypto
import Primitives

// Messages of other validators, for those whose program doesn't have this program's topic.
extension QBFT {
    /// Passes on the first valid copy of a message, like Besu (`QbftGossiperImpl`): to all connected validators but its
    /// author and its sender. Those that share `topics` only get it if it isn't on the topic: its author has no topics.
    func passOn(_ entry: MessageQueue.Entry, by author: Address, _ node: inout CapabilityContext<Self>) {
        guard let agreement, entry.message.height == agreement.height else { return }
        let source = entry.source.peer
        let isOnTopic = entry.source.needsVerdict || source.hasTopics && source.publicKey.address == author
        let receivers = node.peers.filter { peer in
            let address = peer.publicKey.address
            return peer != source && address != author && agreement.validators.contains(address)
                && !(isOnTopic && peer.hasTopics)
        }
        if !receivers.isEmpty { send([entry.message], to: receivers, &node) }
    }
}

extension Peer {
    fileprivate var hasTopics: Bool { shared.contains { $0.name == "topics" } }
}
