import StarlingEVM
import StarlingExecution

/// The node's gas cap, where it has left a call less gas than the call would otherwise have had.
package struct GasCap {
    let gas: UInt64

    /// Returns nil if the cap is 0, which means no limit, or if it allows the `wanted` gas.
    init?(_ gas: UInt64, wanted: UInt64) {
        guard gas > 0, gas < wanted else { return nil }
        self.gas = gas
    }

    /// The end of the message of an error that the cap has caused.
    var note: String { "; the node's gas cap is \(gas): raise it with --rpc.gascap" }

    /// Returns `note` if the call has run out of gas, and otherwise an empty string.
    func note(for result: TransactionResult, gasLimit: UInt64) -> String {
        result.hasRunOut(of: gasLimit) ? note : ""
    }
}

extension TransactionResult {
    /// Whether the call has failed for lack of gas.
    ///
    /// A proxy or a factory reverts when its callee runs out of gas. It then has little more left than the 1/64 that each
    /// caller retains (EIP-150).
    fileprivate func hasRunOut(of gas: UInt64) -> Bool {
        switch ending {
        case .returned: false
        case .reverted: gasBeforeRefunds >= gas - gas / 8
        case .halted(let why): [Halt.outOfGas, .codeStorageOutOfGas].contains { $0.description == why }
        }
    }
}

extension CallSite {
    /// Returns the note of `cap` if the cap has made a call fail, and otherwise an empty string.
    ///
    /// A call that has run out of execution gas under the limit of EIP-8037 is repeated without that limit, which no cap can lift.
    func note(of cap: GasCap?, for result: TransactionResult, _ call: CallRequest, gasLimit: UInt64) -> String {
        guard let cap, result.hasRunOut(of: min(gasLimit, maxExecutionGas)) else { return "" }
        guard maxExecutionGas < gasLimit else { return cap.note }
        var site: CallSite = self
        site.limitsExecutionGas = false
        site.isValidating = false
        site.console = nil
        return (try? site.run(call, gasLimit: gasLimit)).map { cap.note(for: $0, gasLimit: gasLimit) } ?? ""
    }
}
