import StarlingBlocks
import StarlingEthCrypto
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives
import StarlingRLP
import StarlingTrie

/// A block as a consensus client sends it (Engine API, `ExecutionPayloadV1` to `V4`), without the header fields that
/// can be derived from the rest.
struct ExecutionPayload: Sendable {
    /// The other parameters of `engine_newPayload`, which are needed to reconstruct and check the block.
    struct Companions: Sendable {
        /// The versioned hashes of all transactions' blobs, in order (EIP-4844); nil before Cancun.
        var blobHashes: [Hash32]?
        /// The root of the parent beacon block (EIP-4788); nil before Cancun.
        var parentBeaconBlockRoot: Hash32?
        /// The execution requests, each prefixed with its type (EIP-7685); nil before Prague.
        var requests: [[UInt8]]?
    }

    /// The reason why a payload is invalid regardless of the state.
    struct Fault: Error {
        let text: String
    }

    /// The maximum size of the extra data in bytes (Yellow Paper, section 4.4.4).
    private static let maxExtraBytes = 32

    /// The header, without the roots and hashes that `block` derives from the body and the companions.
    private(set) var header = Header()
    let blockHash: Hash32
    let transactions: [[UInt8]]
    let withdrawals: [Withdrawal]?
    /// The block's access list (EIP-7928), from Amsterdam on.
    let accessList: [UInt8]?

    init(_ json: JSON) throws(ArgumentError) {
        let fields = try ObjectReader(json, "an execution payload")
        header.parentHash = try fields.hash("parentHash")
        header.beneficiary = try fields.address("feeRecipient")
        header.stateRoot = try fields.hash("stateRoot")
        header.receiptsRoot = try fields.hash("receiptsRoot")
        header.logsBloom = try fields.member("logsBloom") { (value) throws(ArgumentError) in
            try value.fixedBytes("types.Bloom")
        }
        header.mixHash = try fields.hash("prevRandao")
        header.number = try fields.quantity("blockNumber")
        header.gasLimit = try fields.quantity("gasLimit")
        header.gasUsed = try fields.quantity("gasUsed")
        header.timestamp = try fields.quantity("timestamp")
        header.extraData = try fields.bytes("extraData")
        header.baseFeePerGas = try fields.member("baseFeePerGas") { (value) throws(ArgumentError) in
            try value.bigQuantity()
        }
        header.blobGasUsed = try fields.optionalQuantity("blobGasUsed")
        header.excessBlobGas = try fields.optionalQuantity("excessBlobGas")
        header.slotNumber = try fields.optionalQuantity("slotNumber")
        blockHash = try fields.hash("blockHash")
        transactions = try fields.member("transactions") { (value) throws(ArgumentError) in
            try value.list { (value) throws(ArgumentError) in try value.bytes() }
        }
        withdrawals = try fields.optional("withdrawals") { (value) throws(ArgumentError) in
            try value.list { (value) throws(ArgumentError) in try Withdrawal(value) }
        }
        accessList = try fields.optionalBytes("blockAccessList")
    }

    /// Reconstructs the block.
    ///
    /// - Throws: if the block's hash differs from `blockHash`, or if a part of the payload can't be valid.
    /// - Complexity: decodes and hashes the whole body.
    func block(_ companions: Companions) throws(Fault) -> Block {
        guard header.extraData.count <= Self.maxExtraBytes else { throw Fault(text: "invalid extradata length") }
        var decoded: [Transaction] = []
        for (index, bytes) in transactions.enumerated() {
            do throws(RLPError) {
                decoded.append(try Transaction(encoded: bytes))
            } catch {
                throw Fault(text: "invalid transaction \(index): \(error)")
            }
        }
        if let expected = companions.blobHashes, decoded.flatMap(\.blobHashes) != expected {
            throw Fault(text: "the versioned hashes are not those of the transactions")
        }
        var header = header
        header.transactionsRoot = OrderedTrie.root(of: transactions)
        header.withdrawalsRoot = withdrawals.map { OrderedTrie.root(of: $0.map(\.rlp)) }
        header.parentBeaconBlockRoot = companions.parentBeaconBlockRoot
        header.requestsHash = companions.requests.map(ExecutionRequests.hash)
        header.blockAccessListHash = accessList.map { Keccak256.hash($0) }
        let block = Block(header: header, body: BlockBody(transactions: decoded, withdrawals: withdrawals))
        guard block.hash == blockHash else {
            throw Fault(text: "blockhash mismatch, want \(blockHash), got \(block.hash)")
        }
        do throws(AccessListError) {
            if let accessList { _ = try AccessList(rlp: accessList, gasLimit: header.gasLimit) }
        } catch {
            switch error {
            // A well-formed list that breaks a rule or a size limit is left for execution to judge.
            case .brokenRule, .malformed(.tooMany): break
            case .malformed: throw Fault(text: "invalid block access list: \(error)")
            }
        }
        return block
    }
}

extension JSON {
    /// The execution payload of a block.
    ///
    /// - Parameter accessList: the encoded block access list; nil before Amsterdam.
    static func payload(_ block: Block, accessList: [UInt8]? = nil) -> JSON {
        let header = block.header
        var members = [
            Member("parentHash", .data(header.parentHash)), Member("feeRecipient", .data(header.beneficiary)),
            Member("stateRoot", .data(header.stateRoot)), Member("receiptsRoot", .data(header.receiptsRoot)),
            Member("logsBloom", .data(header.logsBloom)), Member("prevRandao", .data(header.mixHash)),
            Member("blockNumber", .quantity(header.number)), Member("gasLimit", .quantity(header.gasLimit)),
            Member("gasUsed", .quantity(header.gasUsed)), Member("timestamp", .quantity(header.timestamp)),
            Member("extraData", .data(header.extraData)),
            Member("baseFeePerGas", .quantity(header.baseFeePerGas ?? .zero)), Member("blockHash", .data(block.hash)),
        ]
        if let used = header.blobGasUsed { members.append("blobGasUsed", .quantity(used)) }
        if let excess = header.excessBlobGas { members.append("excessBlobGas", .quantity(excess)) }
        members += payloadBody(block.body)
        if let slot = header.slotNumber { members.append("slotNumber", .quantity(slot)) }
        if let accessList { members.append("blockAccessList", .data(accessList)) }
        return .object(members)
    }

    /// The transactions and withdrawals of a block (`ExecutionPayloadBodyV1`).
    static func payloadBody(_ body: BlockBody) -> [Member] {
        [
            Member("transactions", .array(body.transactions.map { .data($0.encoded) })),
            Member("withdrawals", .optional(body.withdrawals) { .array($0.map(withdrawal)) }),
        ]
    }
}
