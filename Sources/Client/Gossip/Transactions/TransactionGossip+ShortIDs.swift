package import StarlingDevP2P
package import StarlingSansIO

// Announcements by short IDs (st.txids/1).
extension TransactionGossip {
    /// Removes and returns the `st.txids/1` messages to send.
    package mutating func takeShortIDMessages() -> [(message: TxIDsMessage, peer: Peer)] {
        peers.shortIDs.outbox.drain()
    }

    /// Handles an `st.txids/1` message. It is ignored unless the peer has an `eth` session.
    package mutating func received(_ message: TxIDsMessage, from peer: Peer, pool: TransactionPool, now: Instant) {
        guard let index = peers.index(of: peer) else { return }
        let outcome: ShortIDExchange.Outcome = peers.shortIDs.received(
            message, from: peer, due: now + fetcher.pushDelay.wait
        ) {
            pool.contains($0) || validating[$0] != nil || included.contains($0)
        }
        switch outcome {
        case .held(let hashes): for hash in hashes { peers.offered(hash, by: index, now: now) }
        case .expand(let all): egress.announce(all.compactMap { pool[$0] }, to: [peers.states[index].peer], &actions)
        case .violation: actions.append(.fault(.shortIDs, by: peer))
        }
    }
}
