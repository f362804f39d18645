package import Chain
import EthCrypto
import Execution
import Primitives
import StarlingJSONRPC

// The validation of a call before execution, in go-ethereum's order (`stateTransition.preCheck`, `buyGas`).
extension CallSite {
    /// Validates a call, and returns it as an unsigned transaction.
    mutating func checked(
        _ call: CallRequest, nonce: UInt64, gasLimit: UInt64
    ) throws(CallFailure) -> RecoveredTransaction {
        let account: Account
        do throws(RPCError) { account = try self.account(call.sender) } catch { throw .failed(error) }
        if isValidating { try Self.check(nonce, of: call.sender, account) }
        try checkFees(call)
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
            guard call.to != nil else { throw .refused(.other("blob transaction of type create")) }
            guard !hashes.isEmpty else { throw .refused(.other("blob transaction missing blob hashes")) }
            guard fork < .osaka || hashes.count <= Transaction.maxBlobs else {
                throw .refused(.other("blob transaction has too many blobs"))
            }
            if let index = hashes.firstIndex(where: { $0[0] != 1 }) {
                throw .refused(.other("blob \(index) has invalid hash version"))
            }
        }
        if let authorizations = call.authorizations {
            guard call.to != nil else {
                throw .refused(
                    .other("EIP-7702 transaction cannot be used to create contract (sender \(call.sender.checksummed))")
                )
            }
            guard !authorizations.isEmpty else {
                throw .refused(
                    .other("EIP-7702 transaction with empty auth list (sender \(call.sender.checksummed))"))
            }
        }
    }
}

extension CallRequest {
    /// Returns the call as an unsigned transaction.
    ///
    /// - Parameter isShown: whether the transaction is for display. A call with `gasPrice` then becomes a legacy
    ///   transaction, as in go-ethereum. For execution, the type must be able to hold all of the call's fields.
    package func transaction(chainID: UInt64, nonce: UInt64, gasLimit: UInt64, isShown: Bool = false) -> Transaction {
        if isShown, let gasPrice {
            return LegacyTransaction(
                nonce: nonce, gasPrice: gasPrice, gasLimit: gasLimit, to: to, value: value, data: input
            ).unsigned
        }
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
