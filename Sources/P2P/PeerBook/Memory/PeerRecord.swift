/// A key-value entry of the peer book's persistent state.
package struct PeerRecord: Hashable, Sendable {
    /// A byte for the kind, then the node's id or the address.
    package let key: [UInt8]
    /// An RLP list whose first element is the version.
    package let value: [UInt8]

    package init(key: [UInt8], value: [UInt8]) {
        self.key = key
        self.value = value
    }

    /// The maximum length of a value. A contact with a node record takes about 450 bytes.
    package static let maxBytes = 4_096

    /// Incremented for each format change that earlier releases can't read.
    static let version: UInt64 = 1

    enum Kind: UInt8 {
        case standing = 1
        case subnet
        case addressBan
        case contact
        /// The subject is the text of a `BanTarget`.
        case manualBan
    }
}
