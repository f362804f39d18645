package import StarlingBlocks
import StarlingConsensusAPI
import StarlingExecution
import StarlingKeyValue
package import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// The time limit for executing a peer's block, if gas doesn't bound it. Otherwise one block with an infinite loop would
/// occupy every node for ever.
///
/// Exceeding it is no verdict on the block. The limit doesn't apply to a block of the best chain on which a majority has built.
package struct ImportTimeLimit: Sendable {
    /// The limit of a block's first attempt.
    package var time: Duration
    /// The limits of the blocks that have timed out before. Such a block is executed only while it is backed.
    package var retries: [Hash32: Duration] = [:]
    /// Returns whether other work waits, which ends a retry.
    package var isOtherWorkWaiting: (@Sendable () -> Bool)?
    /// The authors whose blocks get no time for now.
    package var paused: Set<Address> = []

    package init(time: Duration) { self.time = time }
}

/// A block that wasn't executed within its `ImportTimeLimit`.
package struct ImportTimeout: Sendable {
    package let block: BlockID
    package let author: Address
    /// The limit; zero if the block wasn't executed at all.
    package let time: Duration
}

/// The verified evidence that other nodes have executed a block.
struct Backing {
    /// The number of blocks that stands for a majority if the rules don't list the producers, as with proof of work.
    private static let majorityDepth: Int = 32
    /// The number of blocks that are examined.
    static let maxHeaders: Int = 256

    /// Whether the branch is better than the head, or is the canonical chain.
    var isBest: Bool = false
    /// Whether more than half of the producers have made the block or one of its descendants.
    var hasMajority: Bool = false

    var isBacked: Bool { isBest || hasMajority }
    var liftsLimit: Bool { isBest && hasMajority }

    /// Verifies the headers of a block and its descendants, without storing them.
    init(verifying headers: [Header], _ importer: ChainImporter, now: Instant) throws(ImportError.Reason) {
        var trial = ChainImporter(
            chain: ChainStore(OverlayStore(importer.chain.store)), config: importer.config, rules: importer.rules,
            executor: nil)
        trial.forkChoice = importer.forkChoice
        let outcome = trial.importHeaders(headers, now: now)
        if case .storage(let error)? = outcome.failure?.error.reason { throw .storage(error) }
        try self.init(outcome.imported.map(\.header), isBest: outcome.newHead != nil, importer)
    }

    /// - Parameter headers: the verified headers of a block and its descendants.
    init(_ headers: [Header], isBest: Bool, _ importer: ChainImporter) throws(ImportError.Reason) {
        self.isBest = isBest
        guard let first = headers.first else { return }
        let parent: ChainHead?
        do throws(StorageError) { parent = try importer.chain.head(first.parentHash) } catch { throw .storage(error) }
        guard let parent else { throw .unknownParent(first.parentHash) }
        do throws(ConsensusError) {
            guard let producers = try importer.rules.producers(after: parent, chain: importer.chain)?.all else {
                hasMajority = headers.count > Self.majorityDepth
                return
            }
            var authors: Set<Address> = []
            for header in headers { authors.insert(try importer.rules.author(of: header)) }
            hasMajority = 2 * authors.intersection(producers).count > producers.count
        } catch {
            throw .header(error)
        }
    }
}

/// The execution of one block under its importer's time limit.
struct TimedExecution {
    private let block: Block
    private let importer: ChainImporter
    /// Set once `run` has failed for lack of time.
    private(set) var timeout: ImportTimeout?

    init(of block: Block, by importer: ChainImporter) {
        self.block = block
        self.importer = importer
    }

    /// Calls `attempt` with the block's deadline. If that passes, and the block's backing lifts the limit, calls it again
    /// without one.
    mutating func run(
        backing: () throws(ImportError.Reason) -> Backing,
        attempt: (ImportDeadline?) throws(ImportError.Reason) -> BlockExecution
    ) throws(ImportError.Reason) -> BlockExecution {
        guard let limit = importer.timeLimit, block.mayRunLong else { return try attempt(nil) }
        let author: Address
        do throws(ConsensusError) { author = try importer.rules.author(of: block.header) } catch {
            throw .header(error)
        }
        let retry = limit.retries[block.hash]
        let known = retry == nil ? nil : try backing()
        let isDue = !limit.paused.contains(author) && known.map { $0.isBacked && !$0.liftsLimit } ?? true
        let time = isDue ? retry ?? limit.time : .zero
        do throws(ImportError.Reason) {
            if isDue {
                return try attempt(ImportDeadline(time, isCancelled: retry == nil ? nil : limit.isOtherWorkWaiting))
            }
        } catch {
            guard case .execution(let cause) = error, cause.isTimeLimit else { throw error }
        }
        let found = if let known { known } else { try backing() }
        if found.liftsLimit { return try attempt(nil) }
        timeout = ImportTimeout(block: block.id, author: author, time: time)
        throw .tooSlowToImport
    }
}
