import StarlingEthCrypto
import StarlingNodeRecord

/// The signed root of a node list (EIP-1459).
package struct NodeListRoot: Hashable, Sendable {
    static let prefix = "enrtree-root:v1 "

    /// The name of the entry from which all nodes can be reached.
    let nodes: EntryName
    /// The name of the entry from which all links to other lists can be reached.
    let links: EntryName
    /// The sequence number, which increases with each change of the list.
    package let sequence: UInt64
    /// The 65-byte signature. As in go-ethereum, verification ignores the last byte, the recovery id.
    private let signature: [UInt8]

    init(nodes: EntryName, links: EntryName, sequence: UInt64, signedBy key: PrivateKey) {
        self.nodes = nodes
        self.links = links
        self.sequence = sequence
        signature = key.sign(Keccak256.hash(Self.content(nodes, links, sequence).utf8)).bytes
    }

    /// Parses the text of a root; nil if it is malformed. The signature isn't verified.
    init?(_ text: String) {
        let fields = text.split(separator: " ", omittingEmptySubsequences: false)
        guard fields.count == 5, text.hasPrefix(Self.prefix),
            let nodes = Self.value(fields[1], "e=").flatMap(EntryName.init),
            let links = Self.value(fields[2], "l=").flatMap(EntryName.init),
            let digits = Self.value(fields[3], "seq="), let sequence = UInt64(digits), "\(sequence)" == digits,
            let signature = Self.value(fields[4], "sig=").flatMap({ BitText.base64URL.decode($0.utf8) }),
            signature.count == 65
        else { return nil }
        self.nodes = nodes
        self.links = links
        self.sequence = sequence
        self.signature = signature
    }

    /// Finds the root among a domain's TXT records, which may include unrelated ones, and verifies its signature.
    ///
    /// - Throws: `missingRoot`, `malformedRoot`, `wrongSignature`.
    init(of url: NodeListURL, in texts: [String]) throws(NodeListError) {
        let candidates = texts.filter { $0.hasPrefix(Self.prefix) }
        guard !candidates.isEmpty else { throw .missingRoot(domain: url.domain) }
        guard let root = candidates.compactMap(Self.init).first else { throw .malformedRoot(domain: url.domain) }
        guard root.isSigned(by: url) else { throw .wrongSignature(domain: url.domain) }
        self = root
    }

    private func isSigned(by url: NodeListURL) -> Bool {
        // Replace the recovery id with 0: it isn't verified, and may have a value that `Signature` rejects.
        guard let signature = Signature(signature.prefix(64) + [0]) else { return false }
        return signature.verify(Keccak256.hash(Self.content(nodes, links, sequence).utf8), by: url.publicKey)
    }

    private static func content(_ nodes: EntryName, _ links: EntryName, _ sequence: UInt64) -> String {
        "\(prefix)e=\(nodes.text) l=\(links.text) seq=\(sequence)"
    }

    private static func value(_ field: Substring, _ key: String) -> String? {
        field.hasPrefix(key) ? String(field.dropFirst(key.count)) : nil
    }

    /// The TXT record.
    var text: String { "\(Self.content(nodes, links, sequence)) sig=\(BitText.base64URL.encode(signature))" }
}
