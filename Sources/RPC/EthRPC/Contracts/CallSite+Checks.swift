import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives

// The validation of a call before execution, in go-ethereum's order (`stateTransition.preCheck`, `buyGas`).
extension CallSite {
    /// Validates a call, and returns it as an unsigned transaction.
    mutating func checked(
        _ call: CallRequest, nonce: UInt64, gasLimit: UInt64
    ) throws(CallFailure) -> RecoveredTransaction {
        let account: Account
        let fork: Fork = fork
        do throws(RPCError) {
            try call.checkRecipient()
            try call.checkFeeFields(at: fork)
            account = try self.account(call.sender)
        } catch {
            throw .failed(error)
        }
        if isValidating { try Self.check(nonce, of: call.sender, account) }
        try checkFees(call)
        try call.checkTypedFields(at: fork)
        try checkLists(call)
        let transaction = call.transaction(chainID: config.chainID, nonce: nonce, gasLimit: gasLimit)
        let limit =
            config.initCodeSizeLimit
            ?? (fork >= .amsterdam ? Transaction.maxInitCodeBytesAmsterdam : Transaction.maxInitCodeBytes)
        if call.to == nil, fork >= .shanghai, call.input.count > limit {
            throw .refused(.initCodeTooLarge(call.input.count, limit: limit))
        }
        let cost = transaction.maxCost
        guard let cost, cost <= account.balance else {
            throw .refused(.funds(of: call.sender, account.balance, cost: cost))
        }
        let intrinsic = transaction.intrinsicGas(at: fork, sender: call.sender)
        guard gasLimit >= intrinsic else { throw .refused(.gasTooLow(gasLimit, intrinsic: intrinsic)) }
        let floor = transaction.floorDataGas(at: fork, sender: call.sender)
        guard gasLimit >= floor else { throw .refused(.gasTooLow(gasLimit, floor: floor)) }
        guard max(intrinsic, floor) <= maxExecutionGas else {
            throw .refused(
                .other("insufficient gas for floor data gas cost: intrinsic cost \(intrinsic), floor: \(floor)"))
        }
        return RecoveredTransaction(transaction, sender: call.sender)
    }

    private static func check(_ nonce: UInt64, of sender: Address, _ account: Account) throws(CallFailure) {
        guard nonce <= account.nonce else { throw .refused(.nonceTooHigh(sender, nonce, state: account.nonce)) }
        guard nonce >= account.nonce else { throw .refused(.nonceTooLow(sender, nonce, state: account.nonce)) }
        guard nonce < .max else { throw .refused(.nonceExhausted(sender)) }
    }

    private func checkFees(_ call: CallRequest) throws(CallFailure) {
        if let baseFee = context.baseFee, isValidating || !call.feeCap.isZero || !call.tipCap.isZero {
            guard call.tipCap <= call.feeCap else { throw .refused(.tipAboveFeeCap(call)) }
            guard call.feeCap >= baseFee else { throw .refused(.feeCapTooLow(call, baseFee: baseFee)) }
        }
        let cap = call.maxFeePerBlobGas ?? .zero
        if fork >= .cancun, call.blobHashes != nil, isValidating || !cap.isZero {
            let price = blobBaseFee ?? context.blobBaseFee(config) ?? .zero
            guard cap >= price else { throw .refused(.blobFeeCapTooLow(call, cap, blobBaseFee: price)) }
        }
    }

    private func checkLists(_ call: CallRequest) throws(CallFailure) {
        if let hashes = call.blobHashes {
            guard !hashes.isEmpty else { throw .refused(.other("blob transaction missing blob hashes")) }
            guard fork < .osaka || hashes.count <= Transaction.maxBlobs else {
                throw .refused(.other("blob transaction has too many blobs"))
            }
            if let index = hashes.firstIndex(where: { $0[0] != 1 }) {
                throw .refused(.other("blob \(index) has invalid hash version"))
            }
        }
        if let authorizations = call.authorizations {
            guard !authorizations.isEmpty else {
                throw .refused(
                    .other("EIP-7702 transaction with empty auth list (sender \(call.sender.checksummed))"))
            }
        }
    }
}

extension CallRequest {
    /// Returns the transaction that results and errors show. As in go-ethereum, its type follows from its fee fields.
    func shownTransaction(chainID: UInt64, nonce: UInt64, gasLimit: UInt64, at fork: Fork) -> Transaction {
        guard gasPrice != nil || fork < .london else {
            return transaction(chainID: chainID, nonce: nonce, gasLimit: gasLimit)
        }
        var priced: CallRequest = self
        priced.gas = gasLimit
        priced.gasPrice = feeCap
        priced.blobHashes = nil
        priced.authorizations = nil
        return priced.unsignedTransaction(chainID: chainID, nonce: nonce)
    }

    /// Returns the call as an unsigned transaction whose type can hold all of its fields.
    fileprivate func transaction(chainID: UInt64, nonce: UInt64, gasLimit: UInt64) -> Transaction {
        if let authorizations, let to {
            return SetCodeTransaction(
                chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tipCap, maxFeePerGas: feeCap, gasLimit: gasLimit,
                to: to, value: value, data: input, accessList: accessList ?? [], authorizations: authorizations
            ).unsigned
        }
        if let blobHashes, let to {
            return BlobTransaction(
                chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tipCap, maxFeePerGas: feeCap, gasLimit: gasLimit,
                to: to, value: value, data: input, accessList: accessList ?? [],
                maxFeePerBlobGas: maxFeePerBlobGas ?? .zero, blobHashes: blobHashes
            ).unsigned
        }
        return DynamicFeeTransaction(
            chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tipCap, maxFeePerGas: feeCap, gasLimit: gasLimit,
            to: to, value: value, data: input, accessList: accessList ?? []
        ).unsigned
    }
}
