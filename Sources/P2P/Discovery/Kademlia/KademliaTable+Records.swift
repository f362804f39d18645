import StarlingNodeRecord

extension KademliaTable {
    /// Returns the table's contact for the node, which may include its record, if the endpoints match; otherwise
    /// `contact`.
    func known(_ contact: NodeContact) -> NodeContact {
        guard let entry = self[contact.id]?.contact, entry.udpEndpoint == contact.udpEndpoint else { return contact }
        return entry
    }
}
