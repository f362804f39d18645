import Foundation
package import StarlingBlocks
package import StarlingExecution

/// The fork of the fixtures in the RPC and block builder tests. With `TEST_STARLING_FORK=amsterdam`, they use that one.
package enum TestFork {
    /// Nil if each fixture keeps its own fork.
    package static let selected: Fork? = ProcessInfo.processInfo.environment["TEST_STARLING_FORK"].map { name in
        guard let fork = Fork.allCases.first(where: { "\($0)" == name }), fork >= .amsterdam else {
            preconditionFailure("TEST_STARLING_FORK must be amsterdam or a later fork, not '\(name)'")
        }
        return fork
    }

    /// Whether Amsterdam's rules apply: higher prices for state and calldata, and a log for each transfer of ether.
    package static var isAmsterdam: Bool { selected != nil }

    /// The state gas for a new storage slot (EIP-8037).
    package static var slotGas: UInt64 { isAmsterdam ? 64 * 1_530 : 0 }
    /// The state gas for a new account.
    package static var accountGas: UInt64 { isAmsterdam ? 120 * 1_530 : 0 }
    /// The intrinsic gas of a call without value and data (EIP-2780).
    package static var callGas: UInt64 { isAmsterdam ? 15_000 : 21_000 }

    /// The executor for tests that only transfer ether. Amsterdam needs the EVM.
    package static var executor: any BlockExecutor { selected == nil ? TransferExecutor() : EVMExecutor() }
}
