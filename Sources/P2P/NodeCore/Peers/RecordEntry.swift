package import DevP2P

/// An entry of the node record that a transport sets.
///
/// It is passed as a command, because programs switch exhaustively over the cases of `NodeInput`.
package struct RecordEntry: Sendable {
    /// The recipient of the command. No capability has this name.
    package static let name: CapabilityName = CapabilityName("record", version: 0)

    package let key: String
    /// Empty to remove the entry.
    package let rlp: [UInt8]

    package init(_ key: String, rlp: [UInt8]) { (self.key, self.rlp) = (key, rlp) }
}
