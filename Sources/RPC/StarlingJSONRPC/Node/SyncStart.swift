import Synchronization

/// The local head's number when the server first saw the download that is running: `startingBlock` of eth_syncing.
package final class SyncStart: Sendable {
    private let number = Mutex<UInt64?>(nil)

    /// Takes note of the local head's number during a download, nil without one.
    ///
    /// - Returns: the first number of this download.
    @discardableResult
    package func note(_ current: UInt64?) -> UInt64? {
        number.withLock { first in
            first = current == nil ? nil : first ?? current
            return first
        }
    }
}
