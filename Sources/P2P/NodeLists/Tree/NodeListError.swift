/// Why a node list, or an entry of it, can't be used.
public enum NodeListError: Error, Hashable, Sendable {
    /// The text doesn't have the form `enrtree://KEY@DOMAIN`. Carries its first 300 characters.
    case invalidURL(String)
    /// The URL's key is not a compressed secp256k1 public key in base32. Carries its first 64 characters.
    case invalidKey(String)
    /// The domain is not a valid DNS name. Carries its first 255 characters.
    case invalidDomain(String)
    /// The domain has no record that begins with `enrtree-root:v1`.
    case missingRoot(domain: String)
    /// No name server responded.
    case noAnswer(domain: String)
    /// The domain has a TXT record that begins with `enrtree-root:v1`, but no such record can be parsed.
    case malformedRoot(domain: String)
    /// The root isn't signed by the key of the URL.
    case wrongSignature(domain: String)
    /// The root is older than one that was seen before.
    case olderRoot(domain: String, sequence: UInt64, known: UInt64)
    /// The tree refers to an entry, but there is no TXT record at its full domain name.
    case missingEntry(name: String)
    /// No TXT record at this name matches the hash that the name commits to.
    case wrongHash(name: String)
    /// The TXT record at this name matches its hash, but can't be parsed as a tree entry.
    case malformedEntry(name: String)
    /// The list is larger than `NodeList.maxCount`.
    case tooManyEntries
}

extension NodeListError: CustomStringConvertible {
    /// One sentence for the user, without a full stop.
    public var description: String {
        switch self {
        case .invalidURL(let text): "'\(text)' is not a node list: write enrtree://KEY@DOMAIN"
        case .invalidKey(let text): "'\(text)' is not a valid node list key: expected 53 base32 characters"
        case .invalidDomain(let text): "'\(text)' is not a domain name"
        case .missingRoot(let domain): "\(domain) has no node list (no TXT record 'enrtree-root:v1 …')"
        case .noAnswer(let domain): "the DNS lookup of the node list at \(domain) got no response"
        case .malformedRoot(let domain): "the root of the node list at \(domain) is malformed"
        case .wrongSignature(let domain): "the node list at \(domain) isn't signed by the key in its URL"
        case .olderRoot(let domain, let sequence, let known):
            "the node list at \(domain) is stale: it has sequence number \(sequence), but \(known) was seen before"
        case .missingEntry(let name): "the entry \(name) of the node list is missing"
        case .wrongHash(let name): "the entry \(name) of the node list doesn't match its hash"
        case .malformedEntry(let name): "the entry \(name) of the node list is malformed"
        case .tooManyEntries: "the node list has more than \(NodeList.maxCount) entries"
        }
    }
}
