package import StarlingKeyValue

/// A record of what a validator's key has signed. It is kept outside the database, so that a restore doesn't roll it back.
package struct SignedHeight: Hashable, Sendable {
    /// A record as a node finds it at its start.
    package struct Copy: Hashable, Sendable {
        package enum Access: Hashable, Sendable {
            case writable, readOnly
            /// Another process holds the record's lock.
            case locked
        }

        package let signed: SignedHeight
        package let access: Access

        package init(_ signed: SignedHeight, _ access: Access) {
            self.signed = signed
            self.access = access
        }
    }

    /// The highest block that the key may have signed.
    package var height: UInt64
    /// The Unix time until which the key may have signed blocks above `height`; nil if the record is complete.
    package var incompleteUntil: UInt64?

    package init(height: UInt64, incompleteUntil: UInt64? = nil) {
        self.height = height
        self.incompleteUntil = incompleteUntil
    }

    /// Whether the key may have signed more than the undecided block, so that another node may have final ones.
    package func isFar(above head: UInt64) -> Bool { height > head &+ 1 || incompleteUntil != nil }
}

/// The destination of a running validator's `SignedHeight`.
package protocol SignedHeightStore: Sendable {
    /// Returns once the record is durable.
    func write(_ signed: SignedHeight) throws(StorageError)
}
