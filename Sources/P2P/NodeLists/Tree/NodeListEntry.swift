import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives

/// The name of an entry: the first bytes of the Keccak-256 hash of its text, in base32. So a name server can't change an
/// entry.
struct EntryName: Hashable, Comparable, Sendable {
    /// The name in upper-case base32.
    let text: String

    /// Parses a name; nil unless it is the base32 of 12 to 32 bytes. EIP-1459 allows abbreviated hashes.
    init?(_ text: String) {
        guard let bytes = BitText.base32.decode(text.utf8), (12...32).contains(bytes.count) else { return nil }
        self.text = text.uppercased()
    }

    /// Computes the name of an entry from the first 16 bytes of its hash, as go-ethereum does.
    init(of entry: String) {
        let hash = Keccak256.hash(entry.utf8)
        text = BitText.base32.encode(hash.bytes.prefix(16))
    }

    /// Whether the name commits to this text.
    func matches(_ entry: String) -> Bool {
        guard let bytes = BitText.base32.decode(text.utf8) else { return false }
        return Keccak256.hash(entry.utf8).bytes.starts(with: bytes)
    }

    static func < (left: Self, right: Self) -> Bool { left.text < right.text }
}

/// An entry of a node list below the root (EIP-1459).
enum NodeListEntry: Hashable, Sendable {
    /// The names of more entries.
    case branch([EntryName])
    case node(NodeRecord)
    /// Another list.
    case link(NodeListURL)
    /// An entry of an unknown kind.
    case other

    static let branchPrefix = "enrtree-branch:"
    /// The maximum number of names in a branch that is read. Current tools write at most 13, but in 2020 they wrote 18.
    static let maxBranch = 64

    /// Parses the text of an entry.
    ///
    /// - Returns: nil if an entry of a known kind is malformed, or is a node record with an unknown identity scheme.
    init?(_ text: String) {
        if text.hasPrefix(Self.branchPrefix) {
            let names = text.dropFirst(Self.branchPrefix.count).split(separator: ",", omittingEmptySubsequences: true)
            guard names.count <= Self.maxBranch else { return nil }
            let children = names.compactMap { EntryName(String($0)) }
            guard children.count == names.count else { return nil }
            self = .branch(children)
        } else if text.hasPrefix("enr:") {
            guard let record = try? NodeRecord(text: text) else { return nil }
            self = .node(record)
        } else if text.hasPrefix(NodeListURL.scheme) {
            guard let url = try? NodeListURL(text) else { return nil }
            self = .link(url)
        } else {
            self = .other
        }
    }
}
