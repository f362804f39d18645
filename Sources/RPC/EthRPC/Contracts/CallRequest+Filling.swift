package import StarlingBlocks
package import StarlingJSONRPC
package import StarlingPrimitives
import StarlingRuntime
import StarlingStorage

// The defaults of eth_fillTransaction, eth_signTransaction and eth_sendTransaction.
extension CallRequest {
    /// The fields of a transaction before it is signed.
    package enum Fields {
        case legacy(LegacyTransaction)
        case typed(any UnsignedTransaction)
    }

    /// Returns the request with fees that are likely to suffice in the next blocks, as go-ethereum's eth_fillTransaction does.
    func filled(at head: ChainHead, _ tips: TipCache, _ chain: ChainReader) throws(RPCError) -> CallRequest {
        let (request, type): (CallRequest, TransactionType) = try validated(at: chain.config.fork(after: head.header))
        guard to != nil || !input.isEmpty else { throw .failed("contract creation without any data provided") }
        let needsTip: Bool = gasPrice == nil && maxPriorityFeePerGas == nil
        return try request.withFees(
            of: type, baseFee: head.header.baseFeePerGas ?? chain.config.baseFee(after: head.header),
            blobBaseFee: BlobGas.price(of: head.header, config: chain.config),
            tip: needsTip ? try tips.suggestion(for: head, chain) : .zero)
    }

    /// Returns a validated request with all fees of its type. Fee caps are twice the current price, because it may rise.
    ///
    /// - Parameter tip: the default priority fee.
    package func withFees(
        of type: TransactionType, baseFee: UInt256?, blobBaseFee: UInt256?, tip: UInt256
    ) throws(RPCError) -> CallRequest {
        var filled: CallRequest = self
        let baseFee: UInt256 = baseFee ?? .zero
        guard type != .legacy, type != .accessList else {
            filled.gasPrice = gasPrice ?? baseFee.adding(tip) ?? .max
            return filled
        }
        let tip: UInt256 = maxPriorityFeePerGas ?? min(tip, maxFeePerGas ?? .max)
        let cap: UInt256 = maxFeePerGas ?? baseFee.multiplied(by: 2)?.adding(tip) ?? .max
        guard cap >= tip else { throw .failed("maxFeePerGas (\(cap)) < maxPriorityFeePerGas (\(tip))") }
        (filled.maxPriorityFeePerGas, filled.maxFeePerGas) = (tip, cap)
        if type == .blob, maxFeePerBlobGas == nil {
            filled.maxFeePerBlobGas = (blobBaseFee ?? .zero).multiplied(by: 2) ?? .max
        }
        return filled
    }

    /// Returns the transaction's fields for a validated request with fees, whose type follows from the fields that it has.
    package func fields(chainID: UInt64, nonce: UInt64, gasLimit: UInt64) -> Fields {
        if let authorizations, let to {
            return .typed(
                SetCodeTransaction(
                    chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tipCap, maxFeePerGas: feeCap,
                    gasLimit: gasLimit, to: to, value: value, data: input, accessList: accessList ?? [],
                    authorizations: authorizations))
        }
        if let blobHashes, let to {
            return .typed(
                BlobTransaction(
                    chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tipCap, maxFeePerGas: feeCap,
                    gasLimit: gasLimit, to: to, value: value, data: input, accessList: accessList ?? [],
                    maxFeePerBlobGas: maxFeePerBlobGas ?? .zero, blobHashes: blobHashes))
        }
        guard let gasPrice else {
            return .typed(
                DynamicFeeTransaction(
                    chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tipCap, maxFeePerGas: feeCap,
                    gasLimit: gasLimit, to: to, value: value, data: input, accessList: accessList ?? []))
        }
        guard let accessList else {
            return .legacy(
                LegacyTransaction(
                    nonce: nonce, gasPrice: gasPrice, gasLimit: gasLimit, to: to, value: value, data: input))
        }
        return .typed(
            AccessListTransaction(
                chainID: chainID, nonce: nonce, gasPrice: gasPrice, gasLimit: gasLimit, to: to, value: value,
                data: input, accessList: accessList))
    }

    /// Returns the transaction of a filled request, with zeros in place of a signature.
    func unsignedTransaction(chainID: UInt64, nonce: UInt64) -> Transaction {
        switch fields(chainID: chainID, nonce: nonce, gasLimit: gas ?? 0) {
        case .legacy(let fields): fields.unsigned
        case .typed(let fields): fields.unsigned
        }
    }
}

extension ChainConfig {
    /// Returns the fork of the block after `head`, if that block is produced now.
    package func fork(after head: Header) -> Fork {
        let now: UInt64 = UInt64(clamping: NodeClock.systemTime() / 1_000_000_000)
        return fork(number: head.number &+ 1, time: max(head.timestamp, now))
    }

    /// Returns the base fee of the block after `head`; nil before London.
    package func baseFee(after head: Header) -> UInt256? {
        fork(after: head) >= .london ? GasRules.nextBaseFee(parent: head, config: self) : nil
    }

    /// Returns the blob base fee of the block after `head`; nil before Cancun. As execution-apis specifies, it uses the blob
    /// schedule of `head`.
    func blobBaseFee(after head: Header) -> UInt256? {
        head.excessBlobGas == nil ? nil : BlobGas.nextPrice(parent: head, time: head.timestamp, config: self)
    }
}
