package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthWire

/// An action for the downloader's owner to perform, in order.
package enum DownloadAction: Sendable {
    /// Send GetBlockHeaders or GetBlockBodies, in the peer's version of `eth`.
    case send(EthMessage, to: Peer)
    /// Run a task on a worker thread, then call `taskCompleted`.
    case run(DownloadTask)
    /// Import blocks on a worker thread, then call `importCompleted`. The bodies match their headers.
    case importBlocks([Block], id: UInt64)
    /// Import the headers of blocks whose bodies all peers have pruned, then call `importCompleted`.
    case importHeaders([Header], id: UInt64)
    case report(Offence, by: Peer)
    /// A peer has sent a useful response, with this latency.
    case credit(Merit, to: Peer, bytes: Int, latency: Duration)
    /// The node is behind and has started to catch up, with this number as the target so far. Not used for a few
    /// blocks.
    case started(target: UInt64)
    /// The local head has reached `current`.
    case progress(current: UInt64, target: UInt64)
    /// The download that `started` announced has ended, successfully or not. The local head has this number.
    case finished(number: UInt64)
}
