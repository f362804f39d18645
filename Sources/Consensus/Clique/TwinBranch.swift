import StarlingBlocks
import StarlingConsensusAPI
import StarlingEthCrypto
import StarlingPrimitives
import StarlingStorage

/// Replaces the newest blocks of a test network, whose signers' keys are known, with a branch that every node prefers.
///
/// Each block gets an empty twin with the same signer, timestamp and vote, so both branches have the same total
/// difficulty. The last twin's vanity is varied until its hash wins the tie. Nodes that do this at once get the same
/// branch.
struct TwinBranch: Sendable {
    enum Progress: Sendable {
        case build(BlockDraft)
        case commit(Block)
        case done
        case failed(String)
    }

    private static let maxDepth: UInt64 = 128
    private static let maxVanities: Int = 100_000

    let call: ConsensusCall
    private let keys: [Address: PrivateKey]
    /// The number of the first block to replace, and its hash.
    private let first: UInt64
    private let replaced: Hash32
    /// The newest twin; nil before the first.
    var tip: Block?
    /// The request that the chain hasn't answered yet.
    var pending: Progress?

    /// Reads the arguments of `clique_reorganize`.
    init(_ call: ConsensusCall, head: UInt64) throws(ConsensusCallError) {
        self.call = call
        first = try call.blockNumber(0, head: head)
        replaced = try call.hash(1)
        guard first > 0, head < first || head - first < Self.maxDepth else {
            throw .argument(0, "one of the newest \(Self.maxDepth) blocks")
        }
        guard case .list(let texts) = call.arguments[2] else { throw .argument(2, "a list of private keys") }
        var keys: [Address: PrivateKey] = [:]
        for value in texts {
            guard case .string(let text) = value, let key = Hash32(hex: text).flatMap({ try? PrivateKey($0.bytes) })
            else {
                throw .argument(2, "a list of private keys")
            }
            keys[key.publicKey.address] = key
        }
        self.keys = keys
    }

    /// Drafts the next twin, unless the chain has left the old branch.
    func next(in store: ChainStore, _ rules: CliqueRules) -> Progress {
        do {
            guard let current = try store.canonicalHash(first) else { return .failed("the node lacks block \(first)") }
            guard current == replaced else { return .done }
            guard let hash = try store.canonicalHash(tip.map { $0.number + 1 } ?? first),
                let old = try store.header(hash)
            else { return .failed("the head has changed meanwhile; try again") }
            let signer = try rules.author(of: old)
            guard keys[signer] != nil else { return .failed("the key of \(signer) is missing") }
            var draft = BlockDraft(parent: tip?.hash ?? old.parentHash, timestamp: old.timestamp, author: signer)
            draft.difficulty = old.difficulty
            draft.beneficiary = old.beneficiary
            draft.nonce = old.nonce
            draft.extraData = CliqueHeader.extraData(
                vanity: hash.bytes, signers: CliqueHeader.signers(old.extraData) ?? [])
            draft.transactions = []
            return .build(draft)
        } catch {
            return .failed("\(error)")
        }
    }

    /// Seals a twin. If it is as high as the head, it gets a lower hash.
    func seal(_ block: Block, by signer: Address, head: ChainHead) -> Progress {
        guard let key = keys[signer] else { return .failed("the key of \(signer) is missing") }
        var header = block.header
        for _ in 0..<Self.maxVanities {
            let sealed = CliqueHeader.sealed(Block(header: header, body: block.body), with: key)
            guard block.number >= head.number, sealed.hash >= head.hash else { return .commit(sealed) }
            header.extraData.replaceSubrange(0..<32, with: sealed.hash.bytes)
        }
        return .failed("no branch wins against this head; try again after the next block")
    }
}
