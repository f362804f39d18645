package import StarlingRLP

/// The content of a prune besides its topic: the last two fields of the message, `seconds, [contact, …]`.
package struct MeshPrune: Hashable, Sendable {
    /// The backoff in seconds, during which the receiver must not graft.
    package var seconds: UInt64
    /// Other subscribers that the receiver may try instead.
    package var contacts: [MeshContact]

    package init(seconds: UInt64, contacts: [MeshContact] = []) {
        self.seconds = seconds
        self.contacts = contacts
    }

    /// Appends the two fields to the list of a message.
    package func encodeFields(to list: inout RLPWriter) {
        list.write(seconds)
        list.write(list: contacts)
    }

    /// Reads the two fields from the list of a message.
    ///
    /// - Throws: `tooMany` for more than `TopicLimits.maxContacts` contacts.
    package init(fieldsFrom list: inout RLPReader) throws(RLPError) {
        seconds = try list.read()
        contacts = try list.readList(limit: TopicLimits.maxContacts)
    }
}
