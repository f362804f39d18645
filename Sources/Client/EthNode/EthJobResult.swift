import StarlingDevP2P
import StarlingEthWire
import StarlingKeyValue
import StarlingStorage
import StarlingSync

/// The result of one of the chain's jobs, which run on worker threads.
indirect enum EthJobResult: Sendable {
    case chain(ChainJobResult)
    case admission(AdmissionResult, part: Int)
    case superseded(SupersededLookup)
    case lateSenders(LateSenders)
    case cells(EthMessage, to: Peer)
    case blockCheck(BlockCheckResult)
    case headerCheck(HeaderCheckResult)
    case download(DownloadJob.Result)
    /// The pivot block of a state download; nil if that block is no longer canonical.
    case pivot(StatePivot?)
    /// The result of history pruning: the number of the first block that hasn't been pruned.
    case history(Result<UInt64, StorageError>)
    case indexed(Result<IndexProgress, StorageError>)
    /// A consensus client's payloads have been stored.
    case payloadsStored
}
