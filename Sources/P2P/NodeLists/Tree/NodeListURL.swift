import StarlingEthCrypto
import StarlingNodeRecord
public import StarlingPrimitives

/// The URL of a node list: `enrtree://KEY@DOMAIN` (EIP-1459). The key signs the list, the domain serves it.
public struct NodeListURL: Hashable, Sendable {
    static let scheme = "enrtree://"

    /// The key that signs the root of the list.
    public let publicKey: PublicKey
    /// The domain name of the root's TXT record, in lower case.
    public let domain: String

    /// The URL of a list at a domain, signed by this key.
    ///
    /// - Throws: `invalidDomain`.
    public init(publicKey: PublicKey, domain: some StringProtocol) throws(NodeListError) {
        guard Self.isDomain(domain) else { throw .invalidDomain(String(domain.prefix(255))) }
        self.publicKey = publicKey
        self.domain = domain.lowercased()
    }

    /// Parses a URL.
    ///
    /// - Throws: `invalidURL`, `invalidKey`, `invalidDomain`.
    public init(_ text: some StringProtocol) throws(NodeListError) {
        guard text.hasPrefix(Self.scheme), let at = text.firstIndex(of: "@") else {
            throw .invalidURL(String(text.prefix(300)))
        }
        let key = text[text.index(text.startIndex, offsetBy: Self.scheme.count)..<at]
        guard let bytes = BitText.base32.decode(key.utf8), let publicKey = try? PublicKey(compressed: bytes) else {
            throw .invalidKey(String(key.prefix(64)))
        }
        try self.init(publicKey: publicKey, domain: text[text.index(after: at)...])
    }

    /// Whether the text is a valid domain name for a list. It may have 200 characters, because DNS allows 253, and an
    /// entry's name adds its hash and a dot.
    package static func isDomain(_ text: some StringProtocol) -> Bool {
        guard (1...200).contains(text.utf8.count) else { return false }
        return text.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { label in
            (1...63).contains(label.utf8.count)
                && label.utf8.allSatisfy { byte in
                    switch byte {
                    case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                        UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"):
                        true
                    default: false
                    }
                }
        }
    }
}

extension NodeListURL: CustomStringConvertible {
    /// The text form.
    public var description: String { "\(Self.scheme)\(BitText.base32.encode(publicKey.compressed))@\(domain)" }
}
