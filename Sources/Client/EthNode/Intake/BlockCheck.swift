import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// Checks the header and the body of a pushed block on a worker thread, without executing it.
///
/// It checks the header, then the body's roots, and only then decodes the transactions. So no transaction is decoded
/// before the seal has been verified.
struct BlockCheck: Sendable {
    let importer: ChainImporter
    let head: ChainHead
    let block: PushedBlock
    /// Whether a block with this hash and a checked body already waits for its import.
    let isPending: Bool
    let now: Instant

    func run() -> BlockCheckResult {
        let verdict: BlockCheckResult.Verdict
        do throws(BlockCheckResult.Fault) { verdict = try self.verdict() } catch { verdict = .fault(error) }
        return BlockCheckResult(block: block, verdict: verdict)
    }

    private var header: Header { block.header }

    private func verdict() throws(BlockCheckResult.Fault) -> BlockCheckResult.Verdict {
        guard !isPending else { return try known() }
        let check = HeaderCheck(header, hash: block.hash, head: head, importer: importer, now: now)
        let verdict: HeaderCheck.Verdict
        do throws(ImportError) { verdict = try check.run() } catch { throw .rejected(error) }
        switch verdict {
        case .stored: return try known()
        case .stray: return .unknownAuthor
        case .orphan(let author): return .orphan(try checked(author: author, nil, parent: nil))
        case .right(let author, let verified, let parent, let due):
            let checked = try checked(author: author, verified, parent: parent)
            return due.map { .early(checked, until: $0) } ?? .valid(checked)
        }
    }

    /// Checks a copy of a block whose header is already known to be valid. The copy's body may still be wrong.
    private func known() throws(BlockCheckResult.Fault) -> BlockCheckResult.Verdict {
        try checkBody()
        return .known
    }

    /// Checks the body and then decodes it.
    private func checked(
        author: Address, _ verified: VerifiedHeader?, parent: ChainHead?
    ) throws(BlockCheckResult.Fault) -> CheckedBlock {
        try checkBody()
        let total = parent?.totalDifficulty.adding(header.difficulty)
        let candidate = total.map { ChainHead(hash: block.hash, header: header, totalDifficulty: $0) }
        let isBetter =
            candidate.map {
                importer.rules.isBetter($0, than: head, chain: importer.chain, choice: importer.forkChoice)
            } ?? false
        return CheckedBlock(
            block: importer.rules.stripped(try decoded()), author: author, verified: verified, isBetter: isBetter,
            totalDifficulty: total,
            source: block.source)
    }

    private func checkBody() throws(BlockCheckResult.Fault) {
        let broken: BlockRule?
        switch block.content {
        case .block(let block): broken = BodyRules.brokenRule(of: block.body, header: header)
        case .encoded(let block):
            do throws(WireError) {
                let items = try block.items()
                broken = BodyRules.brokenRule(
                    transactions: items.transactions, ommersHash: Keccak256.hash(items.ommers),
                    withdrawals: items.withdrawals, header: header)
            } catch {
                throw .undecodable(error)
            }
        }
        guard broken == nil else { throw .bodyMismatch }
    }

    private func decoded() throws(BlockCheckResult.Fault) -> Block {
        switch block.content {
        case .block(let block): return block
        case .encoded(let block):
            do throws(WireError) { return try block.decoded() } catch { throw .undecodable(error) }
        }
    }
}

/// The result of a `BlockCheck`.
struct BlockCheckResult: Sendable {
    enum Verdict: Sendable {
        case valid(CheckedBlock)
        /// The parent is unknown. The seal is by one of the chain's signers, as far as this node can tell.
        case orphan(CheckedBlock)
        /// The parent is unknown, and so is the signer.
        case unknownAuthor
        /// The block is valid except that its timestamp is in the future.
        case early(CheckedBlock, until: Instant)
        /// The block is stored or queued for import, and this copy's body matches the header.
        case known
        case fault(Fault)
    }

    enum Fault: Error, Sendable {
        /// The body doesn't belong to the header.
        case bodyMismatch
        case undecodable(WireError)
        /// The header is invalid, or this node can't verify it.
        case rejected(ImportError)
    }

    let block: PushedBlock
    let verdict: Verdict
}
