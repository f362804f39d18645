import Chain
import Primitives
import StarlingJSONRPC
import Storage

// What go-ethereum fills in for a wallet (`TransactionArgs.setFeeDefaults`), with its errors.
extension CallRequest {
    /// The transaction with fees that are likely to suffice in the next blocks.
    func filled(at head: ChainHead, _ tips: TipCache, _ chain: ChainReader) throws(RPCError) -> CallRequest {
        var filled = self
        guard to != nil || !input.isEmpty else { throw .failed("contract creation without any data provided") }
        if blobHashes != nil, maxFeePerBlobGas == nil {
            // Twice the price of today, because it may rise.
            filled.maxFeePerBlobGas = (BlobGas.price(of: head.header, config: chain.config) ?? .zero) &* 2
        }
        guard let baseFee = head.header.baseFeePerGas else {
            guard maxFeePerGas == nil, maxPriorityFeePerGas == nil else {
                throw .failed("maxFeePerGas and maxPriorityFeePerGas are not valid before London is active")
            }
            if gasPrice == nil { filled.gasPrice = try tips.suggestion(for: head, chain) }
            return filled
        }
        guard gasPrice == nil else { return filled }
        let tip = if let maxPriorityFeePerGas { maxPriorityFeePerGas } else { try tips.suggestion(for: head, chain) }
        let most = maxFeePerGas ?? tip &+ baseFee &* 2
        guard most >= tip else { throw .failed("maxFeePerGas (\(most)) < maxPriorityFeePerGas (\(tip))") }
        (filled.maxPriorityFeePerGas, filled.maxFeePerGas) = (tip, most)
        return filled
    }
}
