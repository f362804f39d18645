import Logging
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingPrimitives
import StarlingStorage

/// Logs changes of the validator set, for any consensus whose rules list their block producers.
struct ValidatorSetWatch {
    /// The maximum number of added or removed addresses in one line.
    private static let maxListed: Int = 8

    private let chain: ChainStore
    private let rules: any ConsensusRules
    /// The address that this node seals with; nil if it has no signing key.
    private let own: Address?
    /// The head that was last compared.
    private var headHash: Hash32?
    private var validators: Set<Address>?

    /// Reads the validator set of the stored head. Call it before the node starts, so that no change is missed.
    init(_ chain: ChainStore, rules: any ConsensusRules, own: Address?) {
        (self.chain, self.rules, self.own) = (chain, rules, own)
        if let head = try? chain.head() { (headHash, validators) = (head.hash, read(after: head)) }
    }

    /// Logs changes until the node stops.
    mutating func run(on events: AsyncStream<EthNodeEvent>, logger: Logger) async {
        for await case .newHead in events {
            // The stored head is read in place of the event's: the validator set of an older block can be slow to compute.
            guard let head = try? chain.head(), head.hash != headHash else { continue }
            headHash = head.hash
            guard let new = read(after: head) else { continue }
            let old: Set<Address>? = validators ?? readGenesis()
            validators = new
            guard let old, let text = Self.text(from: old, to: new, at: head.number, own: own) else { continue }
            logger.info("\(text)", metadata: LogSubject.block(head).metadata)
        }
    }

    /// Describes the difference between two validator sets; nil if they are equal.
    static func text(from old: Set<Address>, to new: Set<Address>, at number: UInt64, own: Address?) -> String? {
        guard old != new else { return nil }
        var parts: [String] = []
        for (verb, changed) in [("added", new.subtracting(old)), ("removed", old.subtracting(new))]
        where !changed.isEmpty {
            let listed: String = changed.sorted().prefix(maxListed).map(\.checksummed).joined(separator: ", ")
            let rest: Int = changed.count - maxListed
            parts.append("\(verb) \(listed)" + (rest > 0 ? " and \(rest) more" : ""))
        }
        parts.append(new.count == 1 ? "1 validator" : "\(new.count) validators")
        if let own, old.contains(own) != new.contains(own) {
            parts.append("this node is \(new.contains(own) ? "now" : "no longer") a validator")
        }
        return "validator set changed as of block \(number): " + parts.joined(separator: "; ")
    }

    private func read(after head: ChainHead) -> Set<Address>? {
        (try? rules.producers(after: head, chain: chain)).map { Set($0.all) }
    }

    private func readGenesis() -> Set<Address>? {
        guard let hash = try? chain.canonicalHash(0), let genesis = try? chain.head(hash) else { return nil }
        return read(after: genesis)
    }
}
