import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
package import StarlingStorage

/// Work for a worker thread: looks for a trusted block in the store, or checks headers that lead to it and stores them.
///
/// Pass the result of `run` to `TrustedHeaders.taskCompleted`.
package struct TrustedHeadersTask: Sendable {
    enum Work: Sendable {
        /// Looks for the trusted block in the store, and among headers that came with its hash.
        case locate([Header])
        /// Checks and stores headers, each the parent of the one before.
        case link(EncodedList<Header>, from: Peer, isByHash: Bool)
        /// Hashes headers from a response to a `HeadPoll`.
        case poll(EncodedList<Header>, from: Peer, round: UInt64)
    }

    /// The result of a task.
    package struct Result: Sendable {
        enum End: Sendable {
            /// The next headers follow below.
            case more
            /// The download continues below headers that were stored before.
            case jumped
            case joined
            /// These aren't the headers that were requested.
            case invalid
            /// The peer has other headers with these numbers. The response counts as useless, but not as invalid.
            case otherBranch
            /// The trusted block can't be reached, with the reason.
            case unreachable(String)
        }

        enum Outcome: Sendable {
            /// `count` headers were stored; the lowest has the number `lowest`.
            case linked(TrustedChain, count: Int, lowest: UInt64?, End, from: Peer?)
            /// Nil for headers that can't be decoded.
            case polled([Hash32]?, from: Peer, round: UInt64)
            case storage(StorageError)
        }

        let outcome: Outcome
        /// The trusted block that the task was given, whose header wasn't in the chain.
        let target: Hash32?
        /// Whether the chain has that header now.
        let hasTarget: Bool
    }

    /// The maximum number of headers that one task takes from the store.
    private static let maxStored = 1_024

    let work: Work
    let chain: TrustedChain
    let target: Hash32?

    /// Runs the task.
    ///
    /// - Complexity: decodes, hashes and writes up to 1,024 headers.
    package func run(on store: ChainStore) -> Result {
        var linker = HeaderLinker(chain, target: target, store: store)
        let outcome: Result.Outcome
        do throws(StorageError) {
            switch work {
            case .locate(let given): outcome = try locate(given, &linker)
            case .link(let headers, let peer, let isByHash): outcome = try link(headers, peer, isByHash, &linker)
            case .poll(let headers, let peer, let round):
                let hashes = (try? headers.decoded()).map { _ in headers.items().map { Keccak256.hash($0) } }
                outcome = .polled(hashes, from: peer, round: round)
            }
        } catch {
            outcome = .storage(error)
        }
        return Result(outcome: outcome, target: target, hasTarget: linker.target == nil)
    }

    private func locate(_ given: [Header], _ linker: inout HeaderLinker) throws(StorageError) -> Result.Outcome {
        guard let target else { return .linked(chain, count: 0, lowest: nil, .more, from: nil) }
        var end = Result.End.more
        if let top = chain.segments.first(where: { $0.top.hash == target })?.top, let step = try linker.shorten(to: top)
        {
            linker.reached()
            end = Self.end(step)
        } else if let number = try linker.store.number(of: target), try linker.store.canonicalHash(number) == target {
            linker.found(BlockID(number: number, hash: target))
            end = .joined
        } else {
            let given = Dictionary(given.map { ($0.hash, $0) }) { first, _ in first }
            for _ in 0..<Self.maxStored {
                guard case .more = end, let hash = linker.next else { break }
                // The store may have it on another branch.
                let stored = try linker.store.header(hash)
                guard let header = stored ?? given[hash] else { break }
                end = Self.end(try linker.add(header, hash: hash, encoded: stored == nil ? header.rlp[...] : nil))
            }
        }
        return try finish(&linker, count: 0, end, from: nil)
    }

    private func link(
        _ headers: EncodedList<Header>, _ peer: Peer, _ isByHash: Bool, _ linker: inout HeaderLinker
    ) throws(StorageError) -> Result.Outcome {
        var count = 0
        var end = Result.End.more
        for item in headers.items() {
            let hash = Keccak256.hash(item)
            guard hash == linker.next else {
                // Each header is determined by the one before it. Only the first can be from another branch, or the
                // second in a request by hash: Besu continues from there by number on its canonical chain.
                let isHeader = (try? headers.decode(item)) != nil
                end = count == (isByHash ? 1 : 0) && isHeader ? .otherBranch : .invalid
                break
            }
            guard let header = try? headers.decode(item) else {
                end = .unreachable("this version of Starling can't decode the header \(hash); try a newer version")
                break
            }
            let step = try linker.add(header, hash: hash, encoded: item)
            count += 1
            end = Self.end(step)
            guard case .more = end else { break }
        }
        return try finish(&linker, count: count, end, from: peer)
    }

    private func finish(
        _ linker: inout HeaderLinker, count: Int, _ end: Result.End, from peer: Peer?
    ) throws(StorageError) -> Result.Outcome {
        if case .unreachable = end { linker.abandon() }
        var batch = linker.batch
        batch.put(linker.chain)
        if linker.chain != chain { try linker.store.store.write(batch, durable: false) }
        return .linked(linker.chain, count: count, lowest: linker.lowest, end, from: peer)
    }

    private static func end(_ step: HeaderLinker.Step) -> Result.End {
        switch step {
        case .linked: .more
        case .jumped: .jumped
        case .joined: .joined
        case .otherGenesis: .unreachable("the trusted block is on a chain with a different genesis block")
        case .impossible: .unreachable("no valid chain leads to the trusted block")
        }
    }
}
