package import Chain
import ConsensusPort
import Execution
import KeyValue
package import Primitives
import SansIO
import Storage

/// The time limit for executing a peer's block, if gas doesn't bound it. Otherwise one block with an infinite loop would
/// occupy every node for ever.
///
/// Exceeding it is no verdict on the block. The limit doesn't apply to a block of the best chain on which a majority has built.
package struct ImportTimeLimit: Sendable {
    /// The limit of most blocks.
    package var time: Duration
    /// The limits of blocks that have earned more time.
    package var extended: [Hash32: Duration] = [:]
    /// The authors whose blocks get no time for now.
    package var paused: Set<Address> = []

    package init(time: Duration) { self.time = time }
}

/// A block that wasn't executed within its `ImportTimeLimit`.
package struct ImportTimeout: Sendable {
    package let block: BlockID
    package let author: Address
    /// The limit; zero if the author was paused.
    package let time: Duration
    /// Whether the block's branch is better than the head, or a majority has built on it. Only such a block earns more time.
    package let isBacked: Bool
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

    /// Verifies the headers of a block and its descendants, without storing them.
    init(verifying headers: [Header], _ importer: ChainImporter, now: Instant) throws(StorageError) {
        var trial = ChainImporter(
            chain: ChainStore(OverlayStore(importer.chain.store)), config: importer.config, rules: importer.rules,
            executor: nil)
        trial.forkChoice = importer.forkChoice
        let outcome = trial.importHeaders(headers, now: now)
        try self.init(outcome.imported.map(\.header), isBest: outcome.newHead != nil, importer)
    }

    /// - Parameter headers: the verified headers of a block and its descendants.
    init(_ headers: [Header], isBest: Bool, _ importer: ChainImporter) throws(StorageError) {
        self.isBest = isBest
        guard let first = headers.first, let parent = try importer.chain.head(first.parentHash) else { return }
        guard let producers = try? importer.rules.producers(after: parent, chain: importer.chain) else {
            hasMajority = headers.count > Self.majorityDepth
            return
        }
        let authors = Set(headers.compactMap { try? importer.rules.author(of: $0) })
        hasMajority = 2 * authors.intersection(producers.all).count > producers.all.count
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

    /// Calls `attempt` with an executor that has the block's time limit. If that runs out, and the block's backing lifts the
    /// limit, calls it again without one.
    mutating func run(
        _ executor: any BlockExecutor, backing: () throws(StorageError) -> Backing,
        attempt: (any BlockExecutor) throws(ImportError.Reason) -> BlockExecution
    ) throws(ImportError.Reason) -> BlockExecution {
        guard let timeLimit = importer.timeLimit, let timed = executor as? any TimedExecutor, block.body.mayRunLong
        else {
            return try attempt(executor)
        }
        let author: Address
        do throws(ConsensusError) { author = try importer.rules.author(of: block.header) } catch {
            throw .header(error)
        }
        let time = timeLimit.paused.contains(author) ? .zero : timeLimit.extended[block.hash] ?? timeLimit.time
        do throws(ImportError.Reason) {
            if time > .zero { return try attempt(timed.forImport(within: time)) }
        } catch {
            guard case .execution(let cause) = error, cause.isTimeLimit else { throw error }
        }
        let found: Backing
        do throws(StorageError) { found = try backing() } catch { throw .storage(error) }
        if found.isBest, found.hasMajority { return try attempt(executor) }
        timeout = ImportTimeout(
            block: block.id, author: author, time: time, isBacked: found.isBest || found.hasMajority)
        throw .tooSlowToImport
    }
}
