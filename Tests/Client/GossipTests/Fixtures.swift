import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

extension Instant {
    static let start = Instant(unixSeconds: 1_700_000_000)
}

let ether: UInt256 = 1_000_000_000_000_000_000
let gwei: UInt256 = 1_000_000_000

/// An account that sends transactions.
struct Wallet: Sendable {
    static let chainID: UInt64 = 1337

    let key: PrivateKey
    let address: Address

    init(_ number: UInt64) {
        var random = NodeRandom(seed: number, stream: 99)
        key = PrivateKey.generate(using: &random)
        address = Address(lastBytesOf: Keccak256.hash(key.publicKey))
    }

    func transfer(
        _ nonce: UInt64, tip: UInt256 = gwei, maxFee: UInt256 = 10 * gwei, value: UInt256 = 1, gas: UInt64 = 21_000,
        data: [UInt8] = [], chainID: UInt64 = Self.chainID
    ) -> Transaction {
        DynamicFeeTransaction(
            chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: maxFee, gasLimit: gas,
            to: Address(), value: value, data: data
        ).signed(by: key)
    }

    /// A transaction with this number of blobs, whose first bytes say which they are.
    func blobs(
        _ nonce: UInt64, count: Int = 1, tip: UInt256 = gwei, maxFee: UInt256 = 10 * gwei, blobFee: UInt256 = gwei
    ) throws -> PooledTransaction {
        let commitments = (0..<count).map { [UInt8](repeating: UInt8($0), count: 48) }
        let transaction = BlobTransaction(
            chainID: Self.chainID, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: maxFee, gasLimit: 21_000,
            to: Address(), maxFeePerBlobGas: blobFee,
            blobHashes: commitments.map { BlobSidecar.versionedHash(of: $0) }
        ).signed(by: key)
        let blobs = (0..<count).map { [UInt8($0)] + [UInt8](repeating: 9, count: BlobSidecar.bytesPerBlob - 1) }
        let proofs = [[UInt8]](repeating: [UInt8](repeating: 7, count: 48), count: 128 * count)
        return try PooledTransaction(transaction, blobs: blobs, commitments: commitments, proofs: proofs)
    }

    func candidate(_ transaction: Transaction, nonce: UInt64 = 0, balance: UInt256 = ether) -> PoolCandidate {
        PoolCandidate(
            PooledTransaction(transaction), sender: address, account: PoolAccount(nonce: nonce, balance: balance))
    }
}

extension UInt256 {
    static func * (left: UInt256, right: UInt256) -> UInt256 { left &* right }
    static func + (left: UInt256, right: UInt256) -> UInt256 { left &+ right }
}

extension GossipRounds {
    /// A node that late pushes have taught to wait for all of `arrivalWait`.
    static func afterLatePushes(limits: TransactionGossipLimits = TransactionGossipLimits()) -> GossipRounds {
        var rounds = GossipRounds(limits: limits)
        while !rounds.gossip.fetcher.pushDelay.isAtLimit { rounds.gossip.fetcher.pushDelay.pushWasLate() }
        return rounds
    }

    /// Lets the node see that its link carries 2 MiB a second.
    mutating func measureFastLink() {
        let arrival = Arrival(bytes: 1 << 20, duration: .zero, isPartial: false)
        gossip.egress.link.record(arrival, from: ConnectionID(rawValue: 999), now: now)
    }
}

extension PoolHead {
    static let standard = PoolHead(fork: .prague, chainID: Wallet.chainID, baseFee: gwei, gasLimit: 30_000_000)
}

extension TransactionPool {
    static func standard(_ change: (inout PoolLimits) -> Void = { _ in }) -> TransactionPool {
        var limits = PoolLimits()
        change(&limits)
        return TransactionPool(head: .standard, limits: limits)
    }

    /// The outcome of an addition: nil, or why not.
    mutating func attempt(
        _ wallet: Wallet, _ transaction: Transaction, nonce: UInt64 = 0, balance: UInt256 = ether,
        at now: Instant = .start
    ) -> PoolError? {
        do throws(PoolError) {
            _ = try add(wallet.candidate(transaction, nonce: nonce, balance: balance), now: now)
            return nil
        } catch {
            return error
        }
    }
}

/// Peer number `n`.
func makePeer(_ number: UInt64, connection: UInt64? = nil, version: EthVersion = .eth69, client: String = "test")
    -> Peer
{
    var random = NodeRandom(seed: number, stream: 55)
    let key = PrivateKey.generate(using: &random).publicKey
    var peer = Peer(
        connection: ConnectionID(rawValue: connection ?? number), id: key.nodeID, publicKey: key, isInbound: false,
        clientID: client, endpoint: Endpoint(ip: .loopback, port: UInt16(number)))
    peer.version = version.number
    return peer
}

/// A block with a number and contents that make its hash its own.
func makeBlock(_ number: UInt64, _ transactions: [Transaction] = [], extra: UInt8 = 0) -> Block {
    var header = Header()
    header.number = number
    header.difficulty = 2
    header.extraData = [extra]
    return Block(header: header, body: BlockBody(transactions: transactions))
}

/// The changes to the pool by a new head.
struct PoolUpdate: Hashable, Sendable {
    /// Removed because a block includes them; sorted.
    var included: [Hash32] = []
    /// Removed for other reasons; by sender, then nonce.
    var dropped: [Hash32] = []
    /// Ready now but not before, by sender, then nonce: to be announced.
    var promoted: [Hash32] = []
}

extension TransactionPool {
    /// Moves the pool to a new head, and enforces the limit on queued transactions.
    mutating func newHead(
        _ head: PoolHead, included: [Hash32], accounts: [Address: PoolAccount], now: Instant
    ) -> PoolUpdate {
        let changes = advance(to: head, included: included, accounts: accounts, now: now)
        let dropped = (changes.removed + evictExcessQueued()).map(\.entry.hash)
        return PoolUpdate(included: changes.included, dropped: dropped, promoted: changes.promoted)
    }
}

extension PoolAddition {
    var evicted: [Hash32] { evictions.map(\.entry.hash) }
}
