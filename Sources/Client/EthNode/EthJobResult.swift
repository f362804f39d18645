import DevP2P
import EthWire
import KeyValue
import Storage
import Sync

/// The results of the jobs of a chain.
indirect enum EthJobResult: Sendable {
    case chain(ChainJobResult)
    case admission(AdmissionResult, part: Int)
    case superseded(SupersededLookup)
    case lateSenders(LateSenders)
    case cells(EthMessage, to: Peer)
    case blockCheck(BlockCheckResult)
    case headerCheck(HeaderCheckResult)
    case download(DownloadJob.Result)
    /// Nil if the block isn't in the chain any more.
    case pivot(StatePivot?)
    /// The number of the first block that keeps its history.
    case history(Result<UInt64, StorageError>)
    case indexed(Result<IndexProgress, StorageError>)
    /// A consensus client's payloads have been stored.
    case payloadsStored
}
