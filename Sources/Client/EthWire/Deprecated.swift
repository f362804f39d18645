public import Chain
public import DevP2P
public import Primitives

// Deprecated names, kept for source compatibility.

/// The version of `eth` before ranges of blocks were announced.
@available(*, deprecated, message: "use EthVersion.eth68")
public enum Eth68 {
    /// The number in Hello and Status.
    public static var number: UInt64 { EthVersion.eth68.number }
    /// Name and version, as in Hello.
    public static var name: CapabilityName { EthVersion.eth68.name }
    /// The number of message ids that it reserves.
    public static var messageCount: UInt8 { EthVersion.eth68.messageCount }
    /// The encoding of receipts in its Receipts message.
    public static var receiptForm: ReceiptForm { EthVersion.eth68.receiptForm }
    /// The limits on messages received and not yet handled.
    public static var limits: IngressLimits { EthVersion.limits }
}

/// The version of `eth` with ranges of blocks, and receipts without bloom filters (EIP-7642).
@available(*, deprecated, message: "use EthVersion.eth69")
public enum Eth69 {
    /// The number in Hello and Status.
    public static var number: UInt64 { EthVersion.eth69.number }
    /// Name and version, as in Hello.
    public static var name: CapabilityName { EthVersion.eth69.name }
    /// The number of message ids that it reserves.
    public static var messageCount: UInt8 { EthVersion.eth69.messageCount }
    /// The encoding of receipts in its Receipts message.
    public static var receiptForm: ReceiptForm { EthVersion.eth69.receiptForm }
    /// The limits on messages received and not yet handled.
    public static var limits: IngressLimits { EthVersion.limits }
}

/// A block that the sender has.
@available(*, deprecated, renamed: "BlockID")
public typealias BlockAnnouncement = BlockID

extension BlockID {
    @available(*, deprecated, renamed: "init(number:hash:)")
    public init(hash: Hash32, number: UInt64) { self.init(number: number, hash: hash) }
}
