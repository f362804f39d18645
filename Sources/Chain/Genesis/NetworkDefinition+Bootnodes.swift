import StarlingNodeLists
package import StarlingNodeRecord

extension NetworkDefinition {
    /// The bootnodes, with their node records where known. An IPv6-only node needs the record's IPv6 address.
    package var bootnodeReferences: [NodeReference] {
        bootnodes.compactMap { url in
            let contact = records.first { $0.publicKey == url.publicKey }.flatMap { NodeContact($0) }
            // Use the record only if it matches the URL, because the caller may have changed `bootnodes`.
            if let contact, contact.enode == url { return .contact(contact) }
            if case .name = url.host { return .named(url) }
            return url.contact.map { .contact($0) }
        }
    }

    /// Returns the node records in the text of a `bootnodes.txt`.
    static func records(in text: [UInt8]) -> [NodeRecord] {
        let entries = try? NodeLines.read(String(decoding: text, as: UTF8.self))
        return (entries ?? []).compactMap { entry in if case .record(let record) = entry.node { record } else { nil } }
    }
}
