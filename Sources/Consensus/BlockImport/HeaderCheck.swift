package import StarlingBlocks
package import StarlingConsensusAPI
import StarlingKeyValue
package import StarlingPrimitives
package import StarlingSansIO
package import StarlingStorage

/// Checks the fields and the seal of a header from a peer, as far as the local chain allows.
package struct HeaderCheck: Sendable {
    package enum Verdict: Sendable {
        /// The header is valid. `due` is when the block may be imported, if its timestamp is in the future.
        case right(author: Address, VerifiedHeader?, parent: ChainHead, due: Instant?)
        /// The parent is unknown. The seal is by one of the chain's signers, as far as this node can tell.
        case orphan(author: Address)
        /// The parent is unknown, and so is the signer.
        case stray
        /// The block is in the store.
        case stored
    }

    private let chain: ChainStore
    private let config: ChainConfig
    private let rules: any ConsensusRules
    private let head: ChainHead
    private let header: Header
    private let hash: Hash32
    private let now: Instant

    /// - Parameter importer: the source of the store, the config and the rules.
    package init(_ header: Header, hash: Hash32, head: ChainHead, importer: ChainImporter, now: Instant) {
        (chain, config, rules) = (importer.chain, importer.config, importer.rules)
        (self.head, self.header, self.hash, self.now) = (head, header, hash, now)
    }

    package func run() throws(ImportError) -> Verdict {
        do throws(ImportError.Reason) {
            if try reading({ () throws(StorageError) in try chain.contains(hash) }) { return .stored }
            guard let parent = try reading({ () throws(StorageError) in try chain.head(header.parentHash) }) else {
                return rules.checkedAuthor(ofOrphan: header, head: head, chain: chain).map { .orphan(author: $0) }
                    ?? .stray
            }
            return try verdict(after: parent)
        } catch {
            throw ImportError(number: header.number, hash: hash, reason: error)
        }
    }

    private func verdict(after parent: ChainHead) throws(ImportError.Reason) -> Verdict {
        do throws(ConsensusError) {
            do throws(ConsensusError) {
                let verified = try rules.checkAndVerify(header, parent: parent, chain: chain, config: config, now: now)
                return .right(author: verified.author, verified, parent: parent, due: nil)
            } catch .futureBlock(let until) {
                return .right(author: try rules.author(of: header), nil, parent: parent, due: until)
            }
        } catch {
            throw .header(error)
        }
    }

    private func reading<Value>(_ read: () throws(StorageError) -> Value) throws(ImportError.Reason) -> Value {
        do throws(StorageError) { return try read() } catch { throw .storage(error) }
    }
}
