import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
public import StarlingPrimitives
import StarlingRLP
import StarlingStorage

extension WorldState {
    /// The value of a slot in an account's storage; zero if it was never set.
    ///
    /// - Throws: `storage`, `malformedState`.
    public mutating func slot(_ key: Hash32, of address: Address) throws(ExecutionError) -> UInt256 {
        if let known = slots[address]?[key] { return known }
        // If the account's storage is empty or was cleared, any slots that the store still has are stale.
        guard let account = try account(address), account.storageRoot != .emptyTrieRoot, !emptied.contains(address)
        else {
            return .zero
        }
        let owner = if let lastOwner, lastOwner.address == address { lastOwner.hash } else { Keccak256.hash(address) }
        lastOwner = (address, owner)
        let bytes = try reading { () throws(StorageError) in try reader.slot(Keccak256.hash(key), of: owner) }
        var value = UInt256.zero
        if let bytes {
            var reader = RLPReader(bytes)
            do throws(RLPError) { value = try reader.read() } catch { throw .malformedState(address) }
        }
        slots[address, default: [:]][key] = value
        return value
    }

    /// Sets the value of a slot. Zero removes it. The account must exist when `root` or `commit` is called.
    ///
    /// - Throws: `storage`, `malformedState`.
    public mutating func setSlot(_ key: Hash32, of address: Address, to value: UInt256) throws(ExecutionError) {
        let old = try slot(key, of: address)
        journal.append(.slot(address, key, old))
        if changedAccounts[address] == nil { changedAccounts[address] = .some(try account(address)) }
        if changedSlots[address]?[key] == nil { changedSlots[address, default: [:]][key] = old }
        slots[address, default: [:]][key] = value
    }
}
