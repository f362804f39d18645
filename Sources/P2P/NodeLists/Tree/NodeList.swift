package import StarlingEthCrypto
package import StarlingNodeRecord
import StarlingPrimitives

/// A whole node list (EIP-1459): the records of nodes and links to other lists, as a signed tree of TXT records.
package struct NodeList: Sendable {
    /// The maximum number of entries in a list that is read. A new list may have half as many nodes and links.
    package static let maxCount = 100_000
    /// The maximum number of names in a written branch, so that it fits into a DNS response of 512 bytes.
    private static let branchSize = 13

    /// The address of the list.
    package let url: NodeListURL
    /// The sequence number, which increases with each change of the list.
    package let sequence: UInt64
    /// The nodes, in the order of their ids.
    package let records: [NodeRecord]
    /// Other lists that this one recommends.
    package let links: [NodeListURL]
    /// The TXT records by domain name.
    package let texts: [String: String]

    /// Signs a list.
    ///
    /// - Parameters:
    ///   - domain: the name at which the list will be served.
    ///   - sequence: must be greater than that of the list's last version.
    /// - Throws: `invalidDomain`, `tooManyEntries`.
    package init(
        of records: some Sequence<NodeRecord>, links: [NodeListURL] = [], domain: String, sequence: UInt64,
        signedBy key: PrivateKey
    ) throws(NodeListError) {
        url = try NodeListURL(publicKey: key.publicKey, domain: domain)
        self.sequence = sequence
        // Of several records of one node, only the newest is of use.
        var newest: [NodeID: NodeRecord] = [:]
        for record in records where newest[record.id].map({ $0.seq < record.seq }) ?? true {
            newest[record.id] = record
        }
        self.records = newest.values.sorted { $0.id < $1.id }
        self.links = Set(links).sorted { $0.description < $1.description }
        guard self.records.count + self.links.count <= Self.maxCount / 2 else { throw .tooManyEntries }
        var entries: [EntryName: String] = [:]
        let nodeRoot = Self.addTree(of: self.records.map(\.description), to: &entries)
        let linkRoot = Self.addTree(of: self.links.map(\.description), to: &entries)
        let root = NodeListRoot(nodes: nodeRoot, links: linkRoot, sequence: sequence, signedBy: key)
        var texts = [url.domain: root.text]
        for (name, text) in entries { texts["\(name.text).\(url.domain)"] = text }
        self.texts = texts
    }

    // Adds the leaves and the branches above them, and returns the name of the subtree's root.
    private static func addTree(of leaves: [String], to entries: inout [EntryName: String]) -> EntryName {
        func add(_ text: String) -> EntryName {
            let name = EntryName(of: text)
            entries[name] = text
            return name
        }
        var level = leaves.map(add)
        repeat {
            let starts = level.isEmpty ? [0] : Array(stride(from: 0, to: level.count, by: branchSize))
            level = starts.map { start in
                let children = level[start..<min(start + branchSize, level.count)]
                return add(NodeListEntry.branchPrefix + children.map(\.text).joined(separator: ","))
            }
        } while level.count > 1
        return level[0]
    }

    /// Reads a list from its TXT records, and verifies the signature and all hashes.
    ///
    /// - Parameter texts: the TXT records by domain name. Those that aren't part of the list are ignored.
    /// - Throws: the first fault found.
    package init(_ url: NodeListURL, verifying texts: [String: String]) throws(NodeListError) {
        var byName: [String: String] = [:]
        for (name, text) in texts { byName[name.lowercased()] = text }
        let root = try NodeListRoot(of: url, in: byName[url.domain].map { [$0] } ?? [])
        var records: [NodeRecord] = []
        var links: [NodeListURL] = []
        var used = [url.domain: root.text]
        var names = [root.nodes, root.links]
        while let name = names.popLast() {
            let fullName = "\(name.text).\(url.domain)"
            guard used.count < Self.maxCount else { throw .tooManyEntries }
            guard let text = byName[fullName.lowercased()] else { throw .missingEntry(name: fullName) }
            guard name.matches(text) else { throw .wrongHash(name: fullName) }
            guard let entry = NodeListEntry(text) else { throw .malformedEntry(name: fullName) }
            guard used.updateValue(text, forKey: fullName) == nil else { continue }
            switch entry {
            case .branch(let children): names += children
            case .node(let record): records.append(record)
            case .link(let link): links.append(link)
            case .other: break
            }
        }
        self.url = url
        sequence = root.sequence
        self.records = records.sorted { $0.id < $1.id }
        self.links = links.sorted { $0.description < $1.description }
        self.texts = used
    }
}
