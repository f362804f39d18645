import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTopics

/// Produces false transactions, headers, manifests and hashes for dishonest nodes.
struct Forgery {
    private var random: NodeRandom
    /// Correctly signed transactions of an account without funds. They are created on demand, and reused.
    private var transactions: [Transaction] = []
    private let chain: ChainConfig
    private let key: PrivateKey

    private static let maxTransactions = 64

    init(_ chain: ChainConfig, random: NodeRandom) {
        self.chain = chain
        self.random = random
        key = PrivateKey.generate(using: &self.random)
    }

    /// Transactions that are in no block.
    mutating func transactions(_ count: Int) -> [Transaction] {
        while transactions.count < min(count, Self.maxTransactions) {
            transactions.append(transaction(UInt64(transactions.count), dataBytes: 0))
        }
        guard !transactions.isEmpty else { return [] }
        return (0..<count).map { transactions[$0 % transactions.count] }
    }

    func transaction(_ nonce: UInt64, dataBytes: Int) -> Transaction {
        DynamicFeeTransaction(
            chainID: chain.chainID, nonce: nonce, maxPriorityFeePerGas: 1_000_000_000,
            maxFeePerGas: 1_000_000_000_000, gasLimit: UInt64(21_000 + 16 * dataBytes), to: key.publicKey.address,
            value: 1, data: [UInt8](repeating: 1, count: dataBytes)
        ).signed(by: key)
    }

    /// A header without transactions that could follow `parent`, except that its state root is random and its seal is
    /// forged.
    mutating func header(after parent: Header, hash: Hash32, timestamp: UInt64? = nil) -> Header {
        var header = parent
        header.parentHash = hash
        header.number = parent.number + 1
        header.timestamp = timestamp ?? parent.timestamp + (chain.clique?.period ?? 1)
        header.baseFeePerGas = GasRules.nextBaseFee(parent: parent, config: chain)
        header.gasUsed = 0
        return unsealed(header)
    }

    /// Another header with the same parent and number.
    mutating func sibling(of header: Header) -> Header { unsealed(header) }

    private mutating func unsealed(_ header: Header) -> Header {
        var header = header
        header.stateRoot = hash()
        header.transactionsRoot = .emptyTrieRoot
        // Half of all numbers are the x coordinate of a curve point, so half of these seals recover to some address.
        let seal = random.bytes(Signature.byteCount - 1) + [UInt8(random.next() & 1)]
        header.extraData = header.extraData.dropLast(Signature.byteCount) + seal
        return header
    }

    /// Returns two forged transfers, each a manifest with all pieces of a random payload for the same subject.
    ///
    /// Their signer isn't a publisher. One uses the original's channel, and the other that of another chain.
    mutating func transfers(imitating manifest: PieceManifest) -> [PiecesMessage] {
        let payload = random.bytes(manifest.layout.payloadBytes)
        let channels = [manifest.channel, PieceChannel(genesis: hash())]
        let imitations = channels.compactMap {
            PieceManifest(payload: payload, on: $0, subject: manifest.subject, timestamp: manifest.timestamp, key: key)
        }
        return imitations.flatMap { [PiecesMessage.manifest($0)] + $0.pieces(of: payload) }
    }

    mutating func hash() -> Hash32 {
        let bytes = random.bytes(Hash32.byteCount)
        return Hash32(filledBy: { $0.copyBytes(from: bytes) })
    }
}

extension PieceManifest {
    /// The Piece messages for a payload of the manifest's size, as its publisher would send them.
    func pieces(of payload: [UInt8]) -> [PiecesMessage] {
        (0..<layout.count).map { .piece(id, index: $0, hops: 0, payload[layout.range(of: $0)]) }
    }
}

extension SimulatedNode {
    /// One of the latest blocks of the node's own chain, but never the genesis block.
    func block(behindHead back: UInt64) -> Block? {
        let chain = ChainStore(store)
        guard let head = (try? chain.head()) ?? nil, head.number > back,
            let hash = (try? chain.canonicalHash(head.number - back)) ?? nil
        else { return nil }
        return (try? chain.block(hash)) ?? nil
    }

    /// The total difficulty that an honest sender of the block would give.
    func totalDifficulty(of block: Block) -> UInt256 {
        ((try? ChainStore(store).totalDifficulty(block.hash)) ?? nil) ?? 1
    }
}
