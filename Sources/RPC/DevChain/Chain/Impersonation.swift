import StarlingPrimitives

/// The accounts in whose name a development chain executes transactions without a signature.
struct Impersonation: Sendable {
    /// An account that counts as impersonated in the current task, for `eth_sendUnsignedTransaction`.
    @TaskLocal static var unsignedSender: Address?

    var accounts: Set<Address> = []
    var includesAll: Bool = false

    func includes(_ address: Address) -> Bool {
        includesAll || accounts.contains(address) || address == Self.unsignedSender
    }

    mutating func set(_ address: Address, _ flag: Bool) {
        if flag { accounts.insert(address) } else { accounts.remove(address) }
    }
}
