import StarlingBlocks
import StarlingConsensusAPI
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

/// Rules that concern neither the header alone nor the execution: the size of a block, and its ommers.
struct WholeBlockRules {
    /// EIP-7934.
    private static let maxBytes = 8 << 20
    /// Yellow Paper, section 11.1.
    private static let maxOmmers = 2
    private static let maxOmmerAge = 6

    private let chain: ChainStore
    private let config: ChainConfig
    private let rules: any ConsensusRules

    private var hasOwnValidators: Bool { config.clique != nil || !config.initialSections.isEmpty }

    init(_ importer: ChainImporter) {
        (chain, config, rules) = (importer.chain, importer.config, importer.rules)
    }

    /// - Complexity: O(transactions). Only blocks near the limit are encoded, and only ommers need ancestors.
    func check(_ block: Block, on parent: ChainHead, now: Instant) throws(ImportError.Reason) {
        // As in Besu, the limit doesn't apply to a chain that configures its own consensus, such as QBFT.
        if config.initialSections.isEmpty, config.isActive(.osaka, number: block.number, time: block.header.timestamp),
            block.approximateBytes > Self.maxBytes, block.rlp.count > Self.maxBytes
        {
            throw .header(.brokenRule(.blockSize))
        }
        // A compact block or a proposal can be larger than any response, and would stop every node that syncs.
        if hasOwnValidators, !block.isSyncable { throw .header(.brokenRule(.syncableSize)) }
        guard config.usesEthash, !block.body.ommers.isEmpty else { return }
        try checkOmmers(of: block, on: parent, now: now)
    }

    /// Checks that each ommer is a valid non-canonical header whose parent is a recent ancestor of the block.
    private func checkOmmers(of block: Block, on parent: ChainHead, now: Instant) throws(ImportError.Reason) {
        guard block.body.ommers.count <= Self.maxOmmers else { throw .header(.brokenRule(.ommers)) }
        var ancestors = [parent]
        // Blocks that can't be ommers: the ancestors themselves, and the ommers that they include.
        var used: Set<Hash32> = [parent.hash]
        do throws(StorageError) {
            while let last = ancestors.last {
                if last.header.ommersHash != .emptyListHash {
                    used.formUnion(try chain.body(number: last.number, hash: last.hash)?.ommers.map(\.hash) ?? [])
                }
                guard ancestors.count <= Self.maxOmmerAge, let next = try chain.head(last.header.parentHash) else {
                    break
                }
                ancestors.append(next)
                used.insert(next.hash)
            }
        } catch {
            throw .storage(error)
        }
        for ommer in block.body.ommers {
            guard used.insert(ommer.hash).inserted,
                let ancestor = ancestors.dropFirst().first(where: { $0.hash == ommer.parentHash })
            else { throw .header(.brokenRule(.ommers)) }
            do throws(ConsensusError) {
                // An ommer is never on the trusted chain, so that check is skipped.
                try rules.forTrustedSource.checkAndVerify(
                    ommer, parent: ancestor, chain: chain, config: config, now: now)
            } catch {
                throw .header(error)
            }
        }
    }
}

extension HeaderRule {
    static let blockSize = HeaderRule("a block must not exceed 8 MiB from Osaka on")
    static let syncableSize: HeaderRule = .init("the header and the body must each fit into an eth message")
    static let ommers = HeaderRule(
        "a block may have at most two ommers, each a valid child of one of the six blocks before the parent, and not included before"
    )
}
