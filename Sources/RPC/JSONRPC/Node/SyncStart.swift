import Synchronization

/// The `startingBlock` of `eth_syncing`: the local head's number when the server first saw the current sync.
package final class SyncStart: Sendable {
    private let number = Mutex<UInt64?>(nil)

    /// Records the local head's number during a sync. Pass nil if the node isn't syncing.
    ///
    /// - Returns: the first number that was recorded during this sync.
    @discardableResult
    package func note(_ current: UInt64?) -> UInt64? {
        number.withLock { first in
            first = current == nil ? nil : first ?? current
            return first
        }
    }
}
