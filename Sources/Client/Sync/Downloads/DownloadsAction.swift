package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthWire
package import StarlingStorage

/// An action of any downloader, for the owner of `Downloads` to perform.
package indirect enum DownloadsAction: Sendable {
    case send(EthMessage, to: Peer)
    /// Send a `snap` request.
    case ask(SnapMessage, of: Peer)
    /// Run a job on a worker thread, then call `jobCompleted`.
    case run(DownloadJob)
    case report(Offence, by: Peer)
    /// Disconnect a peer, so that a new connection agrees on other capabilities (`Downloads.withheldCapability`).
    case reconnect(Peer)
    /// A peer has sent a useful response, with this latency.
    case credit(Merit, to: Peer, bytes: Int, latency: Duration)
    /// Data can't be stored or found, with the reason.
    case failed(String)

    /// Import blocks, then call `blocks.importCompleted`. The bodies match their headers.
    case importBlocks([Block], id: UInt64)
    /// The same for blocks whose bodies all peers have pruned.
    case importHeaders([Header], id: UInt64)
    /// The node is behind and has begun to catch up, with this target so far.
    case started(target: UInt64)
    /// The download that `started` announced has ended, successfully or not. The head has this number.
    case finished(number: UInt64)

    /// All headers that lead to this trusted block are stored. Those from `changed` on are new.
    case trusted(BlockID, changed: UInt64)
    /// A search for a trusted block has failed, with the reason.
    case trustFailed(String)

    /// Run a task while no import is running, then call `jobCompleted`.
    case openState(StateTask)
    /// The state after this block is completely stored.
    case stateFetched(BlockID)
    /// The state download has started over, with the reason.
    case stateRestarted(String)
}

/// A job of a downloader: it reads the store, or checks and stores a response.
package struct DownloadJob: Sendable {
    /// The result, tagged with the downloader that started the job.
    package enum Result: Sendable {
        case records(DownloadKind, RecordTask.Result)
        case accessListsBackfilled
        case headers(TrustedHeadersTask.Result)
        case blocks(DownloadTaskResult)
        case state(StateTask.Result)
        case inquiry(StateInquiry.Result)
    }

    package let name: StaticString
    /// As `Job.isBackground`.
    package var isBackground: Bool = false
    /// The work itself.
    package let run: @Sendable (ChainStore) -> Result
}
