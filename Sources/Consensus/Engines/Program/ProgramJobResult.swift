import StarlingBlocks
import StarlingConsensusAPI
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// The result of a job of a `ProgramConsensus`.
package struct ProgramJobResult: Sendable {
    enum Outcome: Sendable {
        case loaded(ProgramRecord)
        case saved([Block])
        /// A stored block that the next request names.
        case found(Block)
        /// The store lacks a block that the next request names.
        case missing(Hash32)
        /// The header of a block that is to be judged follows the rules.
        case checked(Block)
        /// The store lacks the parent of a block that is to be judged.
        case orphan(Header, Hash32)
        case signers((current: EpochValidators, former: EpochValidators))
        case event(ProgramEvent)
        case fault(ProgramFault)
    }

    let outcome: Outcome
}

extension ProgramJobResult.Outcome {
    /// Applies the rules that `ChainPort.judge` doesn't, so that a judged block lacks only its seals.
    static func check(_ block: Block, _ rules: ProgramRules, _ store: ChainStore, now: Instant) throws -> Self {
        guard let parent = try store.head(block.header.parentHash) else { return .orphan(block.header, block.hash) }
        do throws(ConsensusError) {
            try rules.checkUnsealed(block.header, parent: parent, chain: store, now: now)
        } catch {
            return .event(.failed("judge", block.hash, error))
        }
        return .checked(block)
    }

    static func ancestors(of hash: Hash32, count: Int, _ store: ChainStore) throws -> Self {
        guard var last = try store.head(hash) else {
            return .event(.failed("ancestors", hash, "the block isn't stored"))
        }
        var heads = [last]
        while heads.count < count, last.number > 0, let parent = try store.head(last.header.parentHash) {
            heads.append(parent)
            last = parent
        }
        return .event(.ancestors(Array(heads.prefix(count))))
    }
}

extension ProgramJobResult {
    /// Runs a job's work. An error ends the plugin's session.
    init(catching work: () throws -> Outcome) {
        do { self.init(outcome: try work()) } catch {
            self.init(outcome: .fault(ProgramFault("the node's database failed: \(error)")))
        }
    }
}
