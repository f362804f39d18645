public import StarlingPrimitives

extension TransactionType {
    /// The first fork whose blocks may have transactions of this type.
    public var firstFork: Fork {
        switch self {
        case .legacy: .frontier
        case .accessList: .berlin
        case .dynamicFee: .london
        case .blob: .cancun
        case .setCode: .prague
        }
    }
}

extension Transaction {
    /// The maximum init code of a contract creation from Shanghai on, in bytes (EIP-3860).
    public static let maxInitCodeBytes = 49_152
    /// The same from Amsterdam on (go-ethereum's `MaxInitCodeSizeAmsterdam`).
    package static let maxInitCodeBytesAmsterdam = 131_072
    /// The maximum gas limit of a transaction in Osaka (EIP-7825).
    public static let maxGasLimit: UInt64 = 1 << 24
    /// The maximum gas limit of a transaction from Amsterdam on, for execution and state gas together (EIP-8037).
    package static let maxTotalGasLimit: UInt64 = (1 << 32) - 1
    /// The maximum number of blobs of a transaction from Osaka on (EIP-7594).
    public static let maxBlobs = 6

    /// Makes all checks that need no state: type, chain id, nonce, fees, intrinsic gas, init code, blob hashes,
    /// authorizations. Doesn't check the signature: `sender` does.
    ///
    /// - Parameter sender: the account that signed, if it is known: from Amsterdam on the intrinsic gas depends on it.
    /// - Throws: the first rule broken.
    /// - Complexity: O(size).
    public func check(at fork: Fork, chainID expected: UInt64, sender: Address? = nil) throws(ChainError) {
        try check(at: fork, chainID: expected, sender: sender, initCodeSizeLimit: nil)
    }

    /// Like `check(at:chainID:sender:)`, for a chain that may have its own `ChainConfig.initCodeSizeLimit`.
    ///
    /// - Parameter isDraft: as `ChainConfig.isAmsterdamDraft(at:)`.
    package func check(
        at fork: Fork, chainID expected: UInt64, sender: Address?, initCodeSizeLimit: Int?, isDraft: Bool = false
    ) throws(ChainError) {
        guard fork >= type.firstFork else { throw .notEnabled(transactionType: type.rawValue) }
        if let chainID {
            guard type != .legacy || fork >= .spuriousDragon else { throw .notEnabled(transactionType: type.rawValue) }
            guard chainID == expected else { throw .wrongChainID(expected: expected, found: chainID) }
        }
        guard nonce < .max else { throw .nonceTooLarge }
        guard maxPriorityFeePerGas <= maxFeePerGas else { throw .tipAboveMaxFee }
        // The value isn't checked: whether the sender has it depends on the state.
        guard maxFeePerGas.multiplied(by: UInt256(gasLimit)) != nil else { throw .gasCostOverflow }
        guard fork < .amsterdam || isDraft || gasLimit <= Self.maxTotalGasLimit else { throw .gasLimitAboveCap }
        try checkGas(at: fork, sender: sender, initCodeSizeLimit: initCodeSizeLimit)
        if type == .blob { try checkBlobHashes(at: fork) }
        guard type != .setCode || !authorizations.isEmpty else { throw .noAuthorizations }
    }

    private func checkGas(at fork: Fork, sender: Address?, initCodeSizeLimit: Int?) throws(ChainError) {
        let maxInitCode: Int =
            initCodeSizeLimit ?? (fork >= .amsterdam ? Self.maxInitCodeBytesAmsterdam : Self.maxInitCodeBytes)
        if to == nil, fork >= .shanghai, data.count > maxInitCode { throw .initCodeTooLarge(limit: maxInitCode) }
        let required = intrinsicGas(at: fork, sender: sender)
        guard gasLimit >= required else { throw .intrinsicGasTooLow(required: required) }
        let floor = floorDataGas(at: fork, sender: sender)
        guard gasLimit >= floor else { throw .floorDataGasTooLow(required: floor) }
        // Amsterdam caps the required gas instead of the gas limit, because state gas is limited separately.
        guard fork < .osaka || (fork == .osaka ? gasLimit : max(required, floor)) <= Self.maxGasLimit else {
            throw .gasLimitAboveCap
        }
    }

    private func checkBlobHashes(at fork: Fork) throws(ChainError) {
        let hashes = blobHashes
        let isCountAllowed = fork >= .osaka ? hashes.count <= Self.maxBlobs : true
        guard !hashes.isEmpty, isCountAllowed, hashes.allSatisfy({ $0[0] == BlobSidecar.hashVersion }) else {
            throw .invalidBlobHashes
        }
    }
}
