package import StarlingBlocks
package import StarlingPrimitives
import StarlingRLP
package import StarlingTrie

/// A branch or an extension of a state's tries.
package struct StateNode: Hashable, Sendable {
    /// Zero for the account trie, else the hash of the account whose storage trie the node is in.
    package let owner: Hash32
    /// The nibbles above the node.
    package let path: [UInt8]
    /// The node's RLP.
    package let encoding: [UInt8]

    /// Creates a node, for example from a range proof.
    package init(owner: Hash32, path: [UInt8], encoding: [UInt8]) {
        (self.owner, self.path, self.encoding) = (owner, path, encoding)
    }
}

/// Computes the tries of a whole state from its slots and accounts, which are added in ascending order of their hashes. Memory
/// doesn't grow with the state.
package struct StateTrieBuilder: Sendable {
    // Leaves aren't stored.
    private var accounts = StackTrie(reportsLeaves: false)
    private var storage = StackTrie(reportsLeaves: false)
    private var finished: [StateNode] = []

    /// A builder of a state without accounts.
    package init() {}

    /// Adds a slot of the account that is added next.
    ///
    /// - Parameters:
    ///   - value: as in the storage trie: the RLP of a number that isn't 0.
    ///   - account: the hash of the account's address.
    /// - Throws: `keysOutOfOrder`, `emptyValue`.
    package mutating func add(slot value: [UInt8], at slot: Hash32, of account: Hash32) throws(TrieError) {
        try value.withUnsafeBufferPointer { (value) throws(TrieError) in
            try add(slot: UnsafeRawBufferPointer(value), at: slot, of: account)
        }
    }

    mutating func add(slot value: UnsafeRawBufferPointer, at slot: Hash32, of account: Hash32) throws(TrieError) {
        var nodes: [StateNode] = []
        try withUnsafeBytes(of: slot) { (slot) throws(TrieError) in
            try storage.append(slot, value) { Self.add($0, of: account, to: &nodes) }
        }
        finished += nodes
    }

    /// Adds an account.
    ///
    /// - Returns: the account, with its storage root replaced by the root of the slots added for it.
    /// - Throws: `keysOutOfOrder`.
    package mutating func add(_ account: Account, at hash: Hash32) throws(TrieError) -> Account {
        var nodes: [StateNode] = []
        var account = account
        account.storageRoot = storage.finish { Self.add($0, of: hash, to: &nodes) }
        try accounts.append(hash.bytes, account.rlp) { Self.add($0, of: .zero, to: &nodes) }
        finished += nodes
        return account
    }

    /// Adds an account without slots and code.
    ///
    /// - Parameter rlp: the account as in the state trie (`PlainAccount`).
    mutating func add(plain rlp: [UInt8], at hash: Hash32) throws(TrieError) {
        var nodes: [StateNode] = []
        try accounts.append(hash.bytes, rlp) { Self.add($0, of: .zero, to: &nodes) }
        finished += nodes
    }

    /// The nodes that were finished since the last call, in no particular order.
    package mutating func takeNodes() -> [StateNode] {
        defer { finished = [] }
        return finished
    }

    /// The root of the state. Call `takeNodes` afterwards.
    package mutating func finish() -> Hash32 {
        var nodes: [StateNode] = []
        defer { finished += nodes }
        return accounts.finish { Self.add($0, of: .zero, to: &nodes) }
    }

    /// Writes the unfinished parts of both tries. Call `takeNodes` afterwards.
    ///
    /// - Parameter owner: the account whose slots are being added.
    mutating func writeCheckpoint(to writer: inout RLPWriter, owner: Hash32) {
        var nodes: [StateNode] = []
        accounts.writeCheckpoint(to: &writer) { Self.add($0, of: .zero, to: &nodes) }
        storage.writeCheckpoint(to: &writer) { Self.add($0, of: owner, to: &nodes) }
        finished += nodes
    }

    init(checkpoint reader: inout RLPReader) throws(RLPError) {
        accounts = try StackTrie(checkpoint: &reader, reportsLeaves: false)
        storage = try StackTrie(checkpoint: &reader, reportsLeaves: false)
    }

    private static func add(_ node: StackTrie.Node, of owner: Hash32, to nodes: inout [StateNode]) {
        nodes.append(StateNode(owner: owner, path: node.path, encoding: node.encoding))
    }
}
