import Chain
import Primitives
import Storage

/// The eviction policy of a `WorldState` whose cache is full. It frees at least a quarter of the capacity.
///
/// The tries get most of the rest, because an account or slot takes one read to get back, and its trie path several.
struct CacheEviction {
    /// The maximum `cachedCount`.
    let limit: Int

    /// - Parameter state: a committed state that the tables hold.
    func apply(to state: inout WorldState) {
        state.tries?.evict(to: limit / 8 * 5)
        state.evictCodes()
        let (accounts, slots) = (state.accounts, state.slots)
        state.accounts = [:]
        state.slots = [:]
        state.emptied = []
        var capacity = limit / 4 * 3 - state.cachedCount
        for address in state.committedAccounts.sorted() {
            let count = 1 + (slots[address]?.count ?? 0)
            guard count <= capacity else { continue }
            capacity -= count
            state.accounts[address] = accounts[address]
            state.slots[address] = slots[address]
        }
    }
}
