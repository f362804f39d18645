import StarlingBlocks
import StarlingEVM
import StarlingExecution
package import StarlingJSONRPC
import StarlingPrimitives

/// Estimates a call's gas limit by binary search. It follows go-ethereum's `gasestimator`, to give the same results.
package struct GasEstimate {
    /// The maximum relative overestimate. Wallets add a larger margin anyway.
    private static let tolerance = 0.015
    private static let transferGas: UInt64 = 21_000
    /// The gas stipend of a call that transfers value.
    private static let stipend: UInt64 = 2_300

    private var site: CallSite
    private let call: CallRequest

    package init(_ call: CallRequest, on site: CallSite) {
        self.site = site
        self.site.limitsExecutionGas = true
        self.call = call
    }

    /// - Throws: the call's error if it fails even with the highest allowed gas limit.
    package mutating func gasNeeded() throws(RPCError) -> UInt64 {
        let allowed: UInt64 = try maximum()
        let cap: GasCap? = GasCap(site.limits.gasCap, wanted: allowed)
        var high: UInt64 = cap?.gas ?? allowed
        if try isTransfer(), let result = try? run(Self.transferGas), case .returned = result.ending {
            // From Amsterdam on, a transfer without value or to the sender costs less.
            return site.fork >= .amsterdam ? result.gasBeforeRefunds : Self.transferGas
        }
        guard let result = try run(high, cap) else { throw Self.tooExpensive(high, note: cap?.note ?? "") }
        let note: String = site.note(of: cap, for: result, call, gasLimit: high)
        if result.ending == .halted(Halt.outOfGas.description) { throw Self.tooExpensive(high, note: note) }
        // From Amsterdam on, the code of a large contract can cost more than a whole block has.
        let exceedsBlock: Bool =
            high == site.context.gasLimit && result.ending == .halted(Halt.codeStorageOutOfGas.description)
        _ = try result.ending.output(note: exceedsBlock ? "; the block gas limit is \(high)" : note)
        var low = result.gasUsed - min(result.gasUsed, 1)
        // First guess: most calls need only their gas before refunds, plus the 1/64 that EIP-150 withholds.
        let likely = (result.gasBeforeRefunds + Self.stipend) * 64 / 63
        if likely < high { if try suffices(likely) { high = likely } else { low = likely } }
        while low + 1 < high, Double(high - low) / Double(high) >= Self.tolerance {
            let middle = min(low + (high - low) / 2, 2 * max(low, 1))
            if try suffices(middle) { high = middle } else { low = middle }
        }
        return high
    }

    /// The highest gas limit that the client, the block and the balance allow.
    private mutating func maximum() throws(RPCError) -> UInt64 {
        var most = call.gas.flatMap { $0 >= site.fork.minTransactionGas ? $0 : nil } ?? site.context.gasLimit
        if site.fork == .osaka { most = min(most, Transaction.maxGasLimit) }
        if site.fork >= .amsterdam { most = min(most, Transaction.maxTotalGasLimit) }
        if !call.feeCap.isZero {
            let balance = try site.account(call.sender).balance
            guard var left = balance.subtracting(call.value), !left.isZero else {
                throw .failed("insufficient funds for transfer")
            }
            if let blobs = call.blobHashes, site.fork >= .cancun {
                let gas = UInt256(UInt64(blobs.count) * GasRules.gasPerBlob)
                let price = (call.maxFeePerBlobGas ?? .zero).multiplied(by: gas)
                guard let rest = price.flatMap({ left.subtracting($0) }), !rest.isZero else {
                    throw .failed("insufficient funds for gas * price + value")
                }
                left = rest
            }
            if let affordable = left.dividedBy(call.feeCap)?.quotient.uint64 { most = min(most, affordable) }
        }
        // The bound of 2^48 keeps the search from overflowing 64 bits if the gas cap is absent or huge.
        return min(most, 1 << 48)
    }

    private mutating func isTransfer() throws(RPCError) -> Bool {
        guard call.input.isEmpty, let recipient = call.to else { return false }
        return try !site.account(recipient).hasCode
    }

    private mutating func suffices(_ limit: UInt64) throws(RPCError) -> Bool {
        if case .returned = try run(limit)?.ending { true } else { false }
    }

    /// Runs the call. Returns nil if `limit` is below the intrinsic gas.
    private mutating func run(_ limit: UInt64, _ cap: GasCap? = nil) throws(RPCError) -> TransactionResult? {
        do throws(CallFailure) {
            return try site.run(call, gasLimit: limit)
        } catch {
            if case .refused(let refusal) = error, refusal.isIntrinsicGas { return nil }
            throw error.answer(cap: cap) { "failed with \(limit) gas: \($0)" }
        }
    }

    private static func tooExpensive(_ limit: UInt64, note: String) -> RPCError {
        .failed("gas required exceeds allowance (\(limit))" + note)
    }
}
