package import StarlingBlocks
package import StarlingJSONRPC

// A call may ignore fields, but a transaction must not: each field of the request either becomes part of the
// transaction, or causes an error that names it.
extension CallRequest {
    private static let transactionFields: Set<String> = [
        "from", "to", "gas", "gasLimit", "gasPrice", "maxFeePerGas", "maxPriorityFeePerGas", "maxFeePerBlobGas",
        "value",
        "nonce", "chainId", "data", "input", "accessList", "blobVersionedHashes", "authorizationList", "type",
    ]
    /// Fields that are safe to ignore: the context that web3.js adds, and the extra fields of a transaction that a
    /// client has fetched and sends again.
    private static let descriptiveFields: Set<String> = [
        "networkId", "chain", "hardfork", "common", "hash", "blockHash", "blockNumber", "blockTimestamp",
        "transactionIndex", "v", "r", "s", "yParity",
    ]
    private static let sidecarFields: Set<String> = ["blobs", "commitments", "proofs", "sidecars"]

    /// Checks that a transaction can have all fields of the request, and chooses its type.
    ///
    /// - Parameter fork: the fork of the next block.
    /// - Returns: the type, and the request with exactly the optional lists of that type.
    package func validated(at fork: Fork) throws(RPCError) -> (request: CallRequest, type: TransactionType) {
        try checkFieldNames()
        var request: CallRequest = self
        request.gas = try gasLimit()
        let declared: TransactionType? = try declaredType()
        // Some clients add an empty access list to every request.
        if accessList?.isEmpty == true, declared == .legacy || fork < .berlin { request.accessList = nil }
        let type: TransactionType = declared ?? request.impliedType(at: fork)
        try request.checkFields(fit: type, isDeclared: declared != nil)
        try request.checkSupport(of: type, at: fork, isDeclared: declared != nil)
        try request.checkRequiredFields(of: type)
        if type == .accessList { request.accessList = accessList ?? [] }
        return (request, type)
    }

    private func checkFieldNames() throws(RPCError) {
        guard case .object(let members) = source else { return }
        for member in members where member.value != .null {
            guard !Self.sidecarFields.contains(member.name) else {
                throw .invalidArgument(
                    0, "\(member.name): this node doesn't build blob sidecars; use eth_sendRawTransaction")
            }
            guard Self.transactionFields.contains(member.name) || Self.descriptiveFields.contains(member.name) else {
                throw .invalidArgument(0, "unknown field '\(member.name.prefix(64))'")
            }
        }
    }

    private func number(_ name: String) throws(RPCError) -> UInt64? {
        guard let value = source[name], value != .null else { return nil }
        do throws(ArgumentError) { return try value.looseQuantity() } catch {
            throw .invalidArgument(0, "\(name): \(error.description)")
        }
    }

    /// anvil and Ganache accept `gasLimit` as an alias of `gas`.
    private func gasLimit() throws(RPCError) -> UInt64? {
        guard let alias = try number("gasLimit") else { return gas }
        guard gas == nil || gas == alias else {
            throw .invalidArgument(0, #"both "gas" and "gasLimit" are set and not equal"#)
        }
        return alias
    }

    private func declaredType() throws(RPCError) -> TransactionType? {
        guard let number = try number("type") else { return nil }
        guard let type = UInt8(exactly: number).flatMap(TransactionType.init(rawValue:)) else {
            throw .invalidArgument(0, "type: transaction type \(number) is not supported")
        }
        return type
    }

    private func impliedType(at fork: Fork) -> TransactionType {
        if authorizations != nil { return .setCode }
        if blobHashes != nil || maxFeePerBlobGas != nil { return .blob }
        if maxFeePerGas != nil || maxPriorityFeePerGas != nil || gasPrice == nil && fork >= .london {
            return .dynamicFee
        }
        return accessList == nil ? .legacy : .accessList
    }

    /// The request's type-specific fields, each with the types that support it. The field that implies the type is
    /// first.
    private var typedFields: [(name: String, types: [TransactionType])] {
        var fields: [(name: String, types: [TransactionType])] = []
        if authorizations != nil { fields.append(("authorizationList", [.setCode])) }
        if blobHashes != nil { fields.append(("blobVersionedHashes", [.blob])) }
        if maxFeePerBlobGas != nil { fields.append(("maxFeePerBlobGas", [.blob])) }
        if maxFeePerGas != nil { fields.append(("maxFeePerGas", [.dynamicFee, .blob, .setCode])) }
        if maxPriorityFeePerGas != nil { fields.append(("maxPriorityFeePerGas", [.dynamicFee, .blob, .setCode])) }
        if accessList != nil { fields.append(("accessList", [.accessList, .dynamicFee, .blob, .setCode])) }
        if gasPrice != nil { fields.append(("gasPrice", [.legacy, .accessList])) }
        return fields
    }

    private func checkFields(fit type: TransactionType, isDeclared: Bool) throws(RPCError) {
        guard let misfit = typedFields.first(where: { !$0.types.contains(type) }) else { return }
        guard !isDeclared, let cause = typedFields.first else {
            throw .failed("\(misfit.name) is not valid in a transaction of type \(type.rawValue)")
        }
        throw .failed("both \(misfit.name) and \(cause.name) specified")
    }

    private func checkSupport(of type: TransactionType, at fork: Fork, isDeclared: Bool) throws(RPCError) {
        guard fork >= .spuriousDragon || chainID == nil else {
            throw .failed("chainId is not valid before EIP-155 is active")
        }
        guard fork < type.firstFork else { return }
        if !isDeclared, type == .dynamicFee { try checkFeeFields(at: fork) }
        let cause: String = isDeclared ? "type \(type.rawValue)" : typedFields.first?.name ?? "type"
        let name: String = "\(type.firstFork)"
        throw .failed("\(cause) is not valid before \(name.prefix(1).uppercased())\(name.dropFirst()) is active")
    }

    private func checkRequiredFields(of type: TransactionType) throws(RPCError) {
        guard type == .blob || type == .setCode else { return }
        let list: String = type == .blob ? "blobVersionedHashes" : "authorizationList"
        let count: Int? = type == .blob ? blobHashes?.count : authorizations?.count
        guard let count, count > 0 else {
            let cause: String = maxFeePerBlobGas == nil ? "a transaction of type \(type.rawValue)" : "maxFeePerBlobGas"
            throw .failed("\(cause) needs at least one entry in \(list)")
        }
        guard to != nil else { throw .failed(#"\#(list) is not valid in a contract creation: "to" is missing"#) }
    }
}
