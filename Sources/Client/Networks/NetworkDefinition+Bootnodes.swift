import NodeLists
package import NodeRecord

extension NetworkDefinition {
    /// The bootnodes, with their records where these are known: a node without IPv4 needs the other address.
    package var bootnodeReferences: [NodeReference] {
        bootnodes.compactMap { url in
            let contact = records.first { $0.publicKey == url.publicKey }.flatMap { NodeContact($0) }
            // A program may have replaced the URL.
            if let contact, contact.enode == url { return .contact(contact) }
            if case .name = url.host { return .named(url) }
            return url.contact.map { .contact($0) }
        }
    }

    /// The records in a list of bootnodes.
    static func records(in text: [UInt8]) -> [NodeRecord] {
        let entries = try? NodeLines.read(String(decoding: text, as: UTF8.self))
        return (entries ?? []).compactMap { entry in if case .record(let record) = entry.node { record } else { nil } }
    }
}
