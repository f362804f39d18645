import StarlingPrimitives

/// A storage slot that the transaction has accessed.
struct Slot {
    let key: UInt256
    /// The account's index in the journal.
    let account: Int
    var isWarm = false
    /// Whether the values have been loaded.
    var isLoaded = false
    /// The value before the transaction.
    var original = UInt256.zero
    var current = UInt256.zero
}

/// Slots by account and key: the storage, or the transient storage (EIP-1153).
struct SlotTable {
    private(set) var slots = UnsafeArray<Slot>(capacity: 32)
    private var lookup = HashIndex()
    private let hash: SeededHash

    init(_ hash: SeededHash) { self.hash = hash }

    /// Returns the index of a slot, adding it if necessary.
    @inline(__always)
    mutating func index(_ key: UInt256, of account: Int) -> Int {
        let hashed = hash(key, account)
        return find(key, of: account, hashed) ?? add(key, of: account, hashed)
    }

    /// Returns the index of a slot; nil if it was never added.
    @inline(__always)
    func find(_ key: UInt256, of account: Int) -> Int? { find(key, of: account, hash(key, account)) }

    @inline(__always)
    private func find(_ key: UInt256, of account: Int, _ hashed: UInt64) -> Int? {
        let slots = slots
        return lookup.find(hashed, where: { slots[$0].pointee.key == key && slots[$0].pointee.account == account })
    }

    @inline(never)
    private mutating func add(_ key: UInt256, of account: Int, _ hashed: UInt64) -> Int {
        let index = slots.count
        let (slots, hash) = (slots, hash)
        lookup.insert(index, hashed) { hash(slots[$0].pointee.key, slots[$0].pointee.account) }
        self.slots.append(Slot(key: key, account: account))
        return index
    }

    func free() {
        slots.free()
        lookup.free()
    }
}
