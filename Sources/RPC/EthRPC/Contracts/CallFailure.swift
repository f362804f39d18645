import StarlingBlocks
import StarlingEthCrypto
package import StarlingJSONRPC
import StarlingPrimitives

/// The reason why a call has no execution result. A revert or a halt is a result, not a failure.
package enum CallFailure: Error {
    /// The transaction is invalid, so no block could include it.
    case refused(Refusal)
    /// The node couldn't complete the call, for example because of a database error or a timeout.
    case failed(RPCError)

    /// A validation error, with go-ethereum's message and its `eth_simulateV1` error code.
    package struct Refusal {
        package var code: Int
        package var text: String

        /// Whether the gas limit is below the intrinsic gas, so that a higher limit might help.
        var isIntrinsicGas: Bool { code == Self.intrinsicGas }
        /// Whether the gas limit is below the intrinsic gas or the calldata floor.
        var lacksGas: Bool = false

        /// The error of `eth_simulateV1`.
        var error: RPCError { RPCError(code: code, message: text) }

        private static let intrinsicGas = -38013
        private static let insufficientFunds = -38014

        static func nonceTooHigh(_ address: Address, _ nonce: UInt64, state: UInt64) -> Refusal {
            Refusal(
                code: -38011, text: "nonce too high: address \(address.checksummed), tx: \(nonce) state: \(state)")
        }

        static func nonceTooLow(_ address: Address, _ nonce: UInt64, state: UInt64) -> Refusal {
            Refusal(code: -38010, text: "nonce too low: address \(address.checksummed), tx: \(nonce) state: \(state)")
        }

        static func nonceExhausted(_ address: Address) -> Refusal {
            other("nonce has max value: address \(address.checksummed), nonce: \(UInt64.max)")
        }

        static func gasLimitTooHigh(_ gas: UInt64) -> Refusal {
            Refusal(
                code: -32602, text: "transaction gas limit too high (cap: \(Transaction.maxGasLimit), tx: \(gas))")
        }

        static func tipAboveFeeCap(_ call: CallRequest) -> Refusal {
            Refusal(
                code: -32602,
                text: "max priority fee per gas higher than max fee per gas: address \(call.sender.checksummed), "
                    + "maxPriorityFeePerGas: \(call.tipCap), maxFeePerGas: \(call.feeCap)")
        }

        static func feeCapTooLow(_ call: CallRequest, baseFee: UInt256) -> Refusal {
            Refusal(
                code: -38012,
                text: "max fee per gas less than block base fee: address \(call.sender.checksummed), "
                    + "maxFeePerGas: \(call.feeCap), baseFee: \(baseFee)")
        }

        static func blobFeeCapTooLow(_ call: CallRequest, _ cap: UInt256, blobBaseFee: UInt256) -> Refusal {
            other(
                "max fee per blob gas less than block blob gas fee: address \(call.sender.checksummed) "
                    + "blobGasFeeCap: \(cap), blobBaseFee: \(blobBaseFee)")
        }

        static func initCodeTooLarge(_ count: Int, limit: Int) -> Refusal {
            Refusal(code: -38025, text: "max initcode size exceeded: code size \(count) limit \(limit)")
        }

        static func gasTooLow(_ gas: UInt64, intrinsic: UInt64) -> Refusal {
            Refusal(code: intrinsicGas, text: "intrinsic gas too low: have \(gas), want \(intrinsic)", lacksGas: true)
        }

        static func gasTooLow(_ gas: UInt64, floor: UInt64) -> Refusal {
            var refusal: Refusal = other("insufficient gas for floor data gas cost: have \(gas), want \(floor)")
            refusal.lacksGas = true
            return refusal
        }

        /// - Parameter cost: nil if it needs more than 256 bits.
        static func funds(of address: Address, _ balance: UInt256, cost: UInt256?) -> Refusal {
            let text = "insufficient funds for gas * price + value: address \(address.checksummed)"
            guard let cost else {
                return Refusal(code: insufficientFunds, text: text + " required balance exceeds 256 bits")
            }
            return Refusal(code: insufficientFunds, text: text + " have \(balance) want \(cost)")
        }

        static func other(_ text: String) -> Refusal { Refusal(code: -32603, text: text) }
    }

    /// Returns the error for the client.
    ///
    /// - Parameters:
    ///   - cap: the gas cap, if it has set the call's gas limit.
    ///   - words: wraps a refusal's text in the method's own message.
    package func answer(cap: GasCap? = nil, _ words: (String) -> String) -> RPCError {
        switch self {
        case .refused(let refusal): .failed(words(refusal.text) + (refusal.lacksGas ? cap?.note ?? "" : ""))
        case .failed(let error): error
        }
    }

    /// Returns the error for `eth_simulateV1`, which has a separate code for each kind of refusal.
    func simulated(gasLimit: UInt64, cap: GasCap?) -> RPCError {
        var error: RPCError = answer(cap: cap) { "err: \($0) (supplied gas \(gasLimit))" }
        if case .refused(let refusal) = self { error.code = refusal.code }
        return error
    }
}
