package import StarlingPrimitives

/// The addresses of the system contracts. They are either in the genesis state or deployed by ordinary transactions.
package enum SystemContracts {
    /// The sender of system calls (`SYSTEM_ADDRESS`). It has neither a key nor a balance.
    package static let caller = address("fffffffffffffffffffffffffffffffffffffffe")
    /// Keeps the roots of beacon blocks, from Cancun on (EIP-4788).
    package static let beaconRoots = address("000f3df6d732807ef1319fb7b8bb8522d0beac02")
    /// Keeps the hashes of blocks, from Prague on (EIP-2935).
    package static let blockHashes = address("0000f90827f1c53a10cb7a02335b175320002935")
    /// Queues validators' withdrawal requests, from Prague on (EIP-7002).
    package static let withdrawals = address("00000961ef480eb55e80d19ad83579a64c007002")
    /// Queues validators' consolidation requests, from Prague on (EIP-7251).
    package static let consolidations = address("0000bbddc7ce488642fb579f8b00f3a590007251")
    /// Queues builders' deposit requests, from Amsterdam on (EIP-8282).
    package static let builderDeposits = address("0000bff46984e3725691fa540a8c7589300d8282")
    /// Queues builders' exit requests, from Amsterdam on (EIP-8282).
    package static let builderExits = address("000064d678505ad48f8ccb093bc65613800e8282")

    private static func address(_ digits: String) -> Address { Address(hex: digits) ?? .zero }
}
