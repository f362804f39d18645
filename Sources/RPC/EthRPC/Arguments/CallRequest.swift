package import StarlingBlocks
import StarlingEthCrypto
package import StarlingJSONRPC
package import StarlingPrimitives

/// The transaction object of `eth_call` and similar methods.
///
/// All members are optional. Calls ignore unknown ones, but a transaction must pass `validated(at:)`.
package struct CallRequest: Sendable {
    package var from: Address?
    package var to: Address?
    package var gas: UInt64?
    /// The legacy gas price, in wei like all fees. It can't be combined with the two EIP-1559 fields.
    package var gasPrice: UInt256?
    package var maxFeePerGas: UInt256?
    package var maxPriorityFeePerGas: UInt256?
    var maxFeePerBlobGas: UInt256?
    package var value = UInt256.zero
    package var nonce: UInt64?
    package var chainID: UInt256?
    package var input: [UInt8] = []
    package var accessList: [AccessListEntry]?
    /// The versioned hashes of blobs (EIP-4844).
    package var blobHashes: [Hash32]?
    /// The authorization list (EIP-7702).
    package var authorizations: [Authorization]?
    /// The original JSON object, from which `validated(at:)` reads the fields that calls ignore.
    let source: JSON

    package init(_ json: JSON) throws(ArgumentError) {
        let object = try ObjectReader(json, "a transaction object")
        source = json
        from = try object.optionalAddress("from")
        to = try object.optionalAddress("to")
        gas = try object.optionalQuantity("gas")
        value = try object.optionalBig("value") ?? .zero
        nonce = try object.optionalQuantity("nonce")
        chainID = try object.optionalBig("chainId")
        gasPrice = try object.optionalBig("gasPrice")
        maxFeePerGas = try object.optionalBig("maxFeePerGas")
        maxPriorityFeePerGas = try object.optionalBig("maxPriorityFeePerGas")
        maxFeePerBlobGas = try object.optionalBig("maxFeePerBlobGas")
        guard gasPrice == nil || maxFeePerGas == nil && maxPriorityFeePerGas == nil else {
            throw ArgumentError("both gasPrice and (maxFeePerGas or maxPriorityFeePerGas) specified")
        }
        let (data, input) = (try object.optionalBytes("data"), try object.optionalBytes("input"))
        guard data == nil || input == nil || data == input else {
            throw ArgumentError(
                #"both "data" and "input" are set and not equal. Please use "input" to pass transaction call data"#)
        }
        self.input = input ?? data ?? []
        accessList = try object.optional("accessList") { (list) throws(ArgumentError) in
            try list.list { (entry) throws(ArgumentError) in try AccessListEntry(entry) }
        }
        blobHashes = try object.optional("blobVersionedHashes") { (list) throws(ArgumentError) in try list.hashes() }
        authorizations = try object.optional("authorizationList") { (list) throws(ArgumentError) in
            try list.list { (entry) throws(ArgumentError) in try Authorization(entry) }
        }
        // No transaction type has both.
        guard blobHashes == nil || authorizations == nil else {
            throw ArgumentError("both blobVersionedHashes and authorizationList specified")
        }
    }

    /// Throws if the request has the chain ID of another chain.
    package func checkChain(_ config: ChainConfig) throws(RPCError) {
        guard let chainID, chainID != UInt256(config.chainID) else { return }
        throw .failed("chainId does not match node's (have=\(chainID), want=\(config.chainID))")
    }

    /// Throws if the request has blobs or authorizations, but creates a contract.
    func checkRecipient() throws(RPCError) {
        guard to == nil else { return }
        guard blobHashes == nil else { throw .failed("blob transaction of type create") }
        guard authorizations == nil else { throw .failed("EIP-7702 transaction cannot be used to create contract") }
    }

    /// Throws if the request has EIP-1559 fees before London, even if they are zero.
    func checkFeeFields(at fork: Fork) throws(RPCError) {
        guard fork < .london, maxFeePerGas != nil || maxPriorityFeePerGas != nil else { return }
        throw .failed("maxFeePerGas and maxPriorityFeePerGas are not valid before London is active")
    }

    /// Throws if the request has a list or a blob fee whose EIP isn't active, even if it is empty or zero.
    func checkTypedFields(at fork: Fork) throws(CallFailure) {
        let fields: [(isGiven: Bool, type: TransactionType, name: String)] = [
            (accessList != nil, .accessList, "access list"),
            (blobHashes != nil || maxFeePerBlobGas != nil, .blob, "blob"),
            (authorizations != nil, .setCode, "setcode"),
        ]
        guard let field = fields.first(where: { $0.isGiven && fork < $0.type.firstFork }) else { return }
        throw .refused(.other("transaction type not supported: \(field.name) tx (sender \(sender.checksummed))"))
    }

    /// Throws if the request has a blob fee but no blobs. As in go-ethereum, simulations and traces accept that.
    func checkBlobFee() throws(RPCError) {
        guard maxFeePerBlobGas != nil, blobHashes?.isEmpty ?? true else { return }
        throw .failed("maxFeePerBlobGas specified without blobVersionedHashes")
    }

    package var sender: Address { from ?? .zero }
    /// The maximum price of a unit of gas; zero if the call pays nothing.
    package var feeCap: UInt256 { gasPrice ?? maxFeePerGas ?? .zero }
    package var tipCap: UInt256 { gasPrice ?? maxPriorityFeePerGas ?? .zero }

    /// Returns the effective gas price at this base fee, which is the result of the GASPRICE opcode.
    func price(baseFee: UInt256?) -> UInt256 {
        guard gasPrice == nil, let baseFee, !feeCap.isZero else { return feeCap }
        return min(tipCap.adding(baseFee) ?? .max, feeCap)
    }
}

extension AccessListEntry {
    fileprivate init(_ json: JSON) throws(ArgumentError) {
        guard let address = json["address"] else { throw .wrongKind("entries with an address") }
        let keys = json["storageKeys"] ?? .null
        self.init(
            address: try address.fixedBytes("common.Address"), storageKeys: keys == .null ? [] : try keys.hashes())
    }
}

extension Authorization {
    /// Reads numbers leniently, because client libraries pad `r` and `s` to 32 bytes.
    fileprivate init(_ json: JSON) throws(ArgumentError) {
        let object: ObjectReader = try ObjectReader(json, "an authorization")
        let big: (JSON) throws(ArgumentError) -> UInt256 = { (value) throws(ArgumentError) in
            try value.looseBigQuantity()
        }
        let small: (JSON) throws(ArgumentError) -> UInt64 = { (value) throws(ArgumentError) in try value.looseQuantity()
        }
        let parity: UInt64
        // viem sends `v` for a signature that has no `yParity`.
        if json["yParity"] ?? .null == .null, let v = try object.optional("v", small) {
            guard [0, 1, 27, 28].contains(v) else { throw ArgumentError("v: expected 0, 1, 27 or 28") }
            parity = v % 27
        } else {
            parity = try object.member("yParity", small)
        }
        guard let yParity = UInt8(exactly: parity) else { throw ArgumentError("yParity: hex number > 8 bits") }
        self.init(
            chainID: try object.member("chainId", big), address: try object.address("address"),
            nonce: try object.member("nonce", small), yParity: yParity, r: try object.member("r", big),
            s: try object.member("s", big))
    }
}
