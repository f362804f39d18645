package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthWire

/// An action that the owner of transaction gossip must perform.
package enum TransactionGossipAction: Sendable {
    /// Send the same message to several peers.
    case send(EthMessage, to: [Peer])
    /// Recover the senders, read their accounts, add the transactions to the pool, and call `validated` with each
    /// outcome.
    case validate([PooledTransaction], from: Peer)
    /// Answer a request for cells in a job, since some of them have to be computed.
    case serve(CellsTask, to: Peer)
    case offence(Offence, by: Peer)
    /// A peer has sent a useful response, with this latency.
    case credit(Merit, to: Peer, bytes: Int, latency: Duration)
}
