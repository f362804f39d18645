public import StarlingPrimitives

extension Transaction {
    /// The intrinsic gas by the rules of Prague. London's are the same except for contract creations and set-code
    /// transactions.
    ///
    /// - Complexity: O(data).
    public var intrinsicGas: UInt64 { intrinsicGas(at: .prague) }

    /// The intrinsic gas: what the transaction costs before it is executed (Yellow Paper, section 6.2; EIP-2028, 2930,
    /// 3860, 7702; from Amsterdam on EIP-2780, 7981, 8037).
    ///
    /// It can't overflow, because each term is at most proportional to the encoded size.
    ///
    /// - Parameter sender: from Amsterdam on, transfers to oneself cost less. If nil, the result is the lower bound.
    public func intrinsicGas(at fork: Fork, sender: Address? = nil) -> UInt64 {
        let (zeros, others) = dataCounts
        let (addresses, slots) = accessListCounts
        let isAmsterdam = fork >= .amsterdam
        var gas = baseGas(at: fork, sender: sender)
        gas += zeros * 4 + others * (fork >= .istanbul ? 16 : 68)
        if to == nil, fork >= .shanghai { gas += (zeros + others + 31) / 32 * 2 }
        gas += addresses * (isAmsterdam ? 2_900 + 20 * 64 : 2_400) + slots * (isAmsterdam ? 2_000 + 32 * 64 : 1_900)
        if type == .setCode { gas += UInt64(authorizations.count) * (isAmsterdam ? 7_816 : 25_000) }
        return gas
    }

    /// The cost of any transaction, without its data and lists.
    private func baseGas(at fork: Fork, sender: Address?) -> UInt64 {
        guard fork >= .amsterdam else { return to == nil && fork >= .homestead ? 53_000 : 21_000 }
        // EIP-2780. If the sender is unknown, assume a transfer to self, which is the cheapest case.
        guard let to else { return 12_000 + 12_000 }
        return to == sender ?? to ? 12_000 : 12_000 + 3_000 + (value.isZero ? 0 : 6_000)
    }

    /// The minimum gas charged for a transaction with this data in Prague and Osaka (EIP-7623).
    public var floorDataGas: UInt64 { floorDataGas(at: .prague) }

    /// The minimum gas charged for a transaction with this data and access list (EIP-7623; from Amsterdam on EIP-7976 and
    /// 7981); 0 before Prague.
    ///
    /// - Parameter sender: as in `intrinsicGas`.
    public func floorDataGas(at fork: Fork, sender: Address? = nil) -> UInt64 {
        guard fork >= .prague else { return 0 }
        let (zeros, others) = dataCounts
        guard fork >= .amsterdam else { return 21_000 + (zeros + others * 4) * 10 }
        let (addresses, slots) = accessListCounts
        return baseGas(at: fork, sender: sender) + (zeros + others + addresses * 20 + slots * 32) * 64
    }

    private var dataCounts: (zeros: UInt64, others: UInt64) {
        let zeros = data.withUnsafeBytes { bytes in
            let lowBits: UInt64 = 0x7f7f_7f7f_7f7f_7f7f
            var count = 0
            var offset = 0
            while offset + 8 <= bytes.count {
                let word = bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
                // A 1 in each byte that was zero. The multiplication sums them in the highest byte.
                let flags = ~(((word & lowBits) &+ lowBits) | word | lowBits) >> 7
                count &+= Int(truncatingIfNeeded: (flags &* 0x0101_0101_0101_0101) >> 56)
                offset += 8
            }
            return count + bytes[offset...].count { $0 == 0 }
        }
        return (UInt64(zeros), UInt64(data.count - zeros))
    }
}

extension Fork {
    /// The gas of the cheapest transaction: a transfer, from Amsterdam on one to the sender itself (EIP-2780).
    package var minTransactionGas: UInt64 { self >= .amsterdam ? 12_000 : 21_000 }
}
