package import StarlingBlocks
package import StarlingPrimitives

/// The addresses of the precompiled contracts. Calling one costs gas for its computation, so it isn't a simple
/// transfer.
package enum BuiltInContracts {
    package static func contain(_ address: Address, at fork: Fork) -> Bool {
        guard address.withUnsafeBytes({ $0[..<18].allSatisfy { $0 == 0 } }) else { return false }
        let number = Int(address[18]) << 8 | Int(address[19])
        return switch number {
        case 1...4: true
        case 5...8: fork >= .byzantium
        case 9: fork >= .istanbul
        // The point evaluation of EIP-4844.
        case 10: fork >= .cancun
        // The curve BLS12-381 (EIP-2537).
        case 11...17: fork >= .prague
        // The curve secp256r1 (EIP-7951).
        case 256: fork >= .osaka
        default: false
        }
    }
}
