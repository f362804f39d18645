import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
package import StarlingStorage

/// Work for a worker thread: reads the store, or decodes and hashes a response.
///
/// Pass the result of `run` to `BlockDownloader.taskCompleted`.
package struct DownloadTask: Sendable {
    enum Work: Sendable {
        /// Checks whether the store has this block.
        case find(Hash32)
        /// Decodes and hashes headers, and finds the last one that the store has.
        case headers(EncodedList<Header>, isReverse: Bool = false)
        /// Decodes bodies, matches them to the headers, and creates the blocks.
        case bodies(EncodedList<BlockBody>, [Header])
    }

    let id: UInt64
    let work: Work

    /// Runs the task.
    ///
    /// - Complexity: decodes and hashes one response, of at most 10 MiB.
    package func run(on chain: ChainStore) -> DownloadTaskResult {
        do throws(StorageError) {
            return DownloadTaskResult(id: id, outcome: try outcome(chain))
        } catch {
            return DownloadTaskResult(id: id, outcome: .failed(error))
        }
    }

    private func outcome(_ chain: ChainStore) throws(StorageError) -> DownloadTaskResult.Outcome {
        switch work {
        case .find(let hash):
            return .found(try chain.contains(hash))
        case .headers(let list, let isReverse):
            guard var headers = try? list.decoded() else { return .malformed }
            if isReverse { headers.reverse() }
            let hashes = headers.map(\.hash)
            var known = hashes.count - 1
            while known >= 0, !(try chain.contains(hashes[known])) { known -= 1 }
            return .headers(headers, hashes, known: known < 0 ? nil : known)
        case .bodies(let list, let headers):
            var matcher = ResponseMatcher<BodyRoots>(headers.map(BodyRoots.init(of:)))
            var blocks: [(Block, bytes: Int)] = []
            // One by one: decoded transactions take more memory than encoded ones, so no unchecked body is kept while
            // the next one is decoded.
            for item in list.items() where !item.isPlaceholder {
                guard let body = try? list.decode(item) else { return .malformed }
                if let index = matcher.match(BodyRoots(hashing: body)) {
                    blocks.append((Block(header: headers[index], body: body), item.count))
                } else {
                    return .blocks(blocks, areAllValid: false)
                }
            }
            return .blocks(blocks, areAllValid: true)
        }
    }
}

/// The result of a `DownloadTask`.
package struct DownloadTaskResult: Sendable {
    enum Outcome: Sendable {
        case found(Bool)
        case headers([Header], [Hash32], known: Int?)
        /// The blocks before the first body that matches no header.
        case blocks([(Block, bytes: Int)], areAllValid: Bool)
        case malformed
        case failed(StorageError)
    }

    let id: UInt64
    let outcome: Outcome
}

/// What a running task is for.
enum DownloadTaskContext: Sendable {
    case head(ConnectionID, session: UInt64)
    case headers(HeadersRequest, ConnectionID, session: UInt64)
    case bodies([BlockID], DownloadRequest, count: Int, bytes: Int)
}
