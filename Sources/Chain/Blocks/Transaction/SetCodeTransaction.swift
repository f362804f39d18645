public import StarlingPrimitives
public import StarlingRLP

/// The fields of a type 4 transaction, to be signed (EIP-7702). `value` is in wei, fees are in wei per unit of gas.
public struct SetCodeTransaction: UnsignedTransaction {
    public static let type = TransactionType.setCode

    /// The chain id (EIP-155).
    public var chainID: UInt64
    /// The sender's nonce.
    public var nonce: UInt64
    /// The maximum tip in wei per unit of gas (EIP-1559).
    public var maxPriorityFeePerGas: UInt256
    /// The maximum fee, base fee included, in wei per unit of gas (EIP-1559).
    public var maxFeePerGas: UInt256
    /// The maximum amount of gas.
    public var gasLimit: UInt64
    /// The receiver.
    public var to: Address
    /// The amount to transfer, in wei.
    public var value: UInt256
    /// The call data.
    public var data: [UInt8]
    /// The declared accounts and storage slots (EIP-2930).
    public var accessList: [AccessListEntry]
    /// The accounts whose code is set, with their signatures (EIP-7702).
    public var authorizations: [Authorization]

    public init(
        chainID: UInt64, nonce: UInt64, maxPriorityFeePerGas: UInt256, maxFeePerGas: UInt256, gasLimit: UInt64,
        to: Address, value: UInt256 = .zero, data: [UInt8] = [], accessList: [AccessListEntry] = [],
        authorizations: [Authorization]
    ) {
        self.chainID = chainID
        self.nonce = nonce
        self.maxPriorityFeePerGas = maxPriorityFeePerGas
        self.maxFeePerGas = maxFeePerGas
        self.gasLimit = gasLimit
        self.to = to
        self.value = value
        self.data = data
        self.accessList = accessList
        self.authorizations = authorizations
    }

    public func encodeFields(to list: inout RLPWriter) {
        list.write(chainID)
        list.write(nonce)
        list.write(maxPriorityFeePerGas)
        list.write(maxFeePerGas)
        list.write(gasLimit)
        list.write(to)
        list.write(value)
        list.write(data)
        list.write(list: accessList)
        list.write(list: authorizations)
    }
}
