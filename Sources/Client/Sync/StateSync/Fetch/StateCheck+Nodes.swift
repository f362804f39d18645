import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTrie

// Healing with trie nodes: compares the pivot's tries with the local ones, and skips equal subtries.
extension StateCheck {
    mutating func checkNodes(_ positions: [TrieNodePosition], _ reader: inout RLPReader) throws(ResponseError) {
        var rest = positions[...]
        var list = try ResponseError.checking { try reader.readList() }
        let state: StateReader
        var tries: StateTries
        do throws(StateError) {
            state = try chain.currentState()
            tries = try StateTries(state)
        } catch {
            throw .failed(error)
        }
        while !list.isAtEnd {
            let encoding = Array(try ResponseError.checking { try list.readBytes() })
            // A placeholder for a node that the peer doesn't have.
            if encoding.isEmpty { continue }
            let hash = Keccak256.hash(encoding)
            guard let index = rest.firstIndex(where: { $0.hash == hash }) else { throw .invalid }
            nodes += rest[..<index]
            try compare(encoding, at: rest[index], state, &tries)
            counts.nodes += 1
            payloadBytes += encoding.count
            rest = rest[(index + 1)...]
        }
        if rest.count == positions.count { verdict = .absent }
        isTruncated = !rest.isEmpty
        nodes += rest
    }

    private mutating func compare(
        _ encoding: [UInt8], at position: TrieNodePosition, _ state: StateReader, _ tries: inout StateTries
    ) throws(ResponseError) {
        let difference: NodeDifference
        do throws(StateError) {
            difference = try tries.withTrie(of: position.account) { (trie) throws(TrieError) in
                try trie.difference(to: encoding, at: position.nibbles)
            }
        } catch {
            throw .failed(error)
        }
        for (path, hash) in difference.nodes {
            nodes.append(TrieNodePosition(account: position.account, nibbles: path, hash: hash))
        }
        for (path, except) in difference.empty {
            try removeEntries(of: position.account, below: path, except: except, state)
        }
        for (key, value) in difference.entries {
            // The node has the right hash, so no peer is to blame for a key of another length.
            guard let key = Hash32(key) else { continue }
            if let account = position.account {
                changes.set(slot: key, of: account, to: value)
            } else {
                try setAccount(value, at: key, state)
            }
        }
    }

    private mutating func setAccount(
        _ leaf: [UInt8], at hash: Hash32, _ state: StateReader
    ) throws(ResponseError) {
        guard let account = try? Account(rlp: leaf) else { return }
        let old = try ResponseError.reading { () throws(StorageError) in try state.account(hash) }
        changes.set(account, at: hash)
        if account.storageRoot != .emptyTrieRoot, account.storageRoot != old?.storageRoot {
            nodes.append(TrieNodePosition(account: hash, nibbles: [], hash: account.storageRoot))
        }
        if account.hasCode, account.codeHash != old?.codeHash,
            try ResponseError.reading({ () throws(StorageError) in try chain.code(account.codeHash) }) == nil
        {
            missing.append(.code(account.codeHash))
        }
    }

    /// Removes the local entries below a path at which the pivot's trie is empty.
    private mutating func removeEntries(
        of account: Hash32?, below path: [UInt8], except: [UInt8]?, _ state: StateReader
    ) throws(ResponseError) {
        let start = Hash32(filledBy: { bytes in bytes.copyBytes(from: TriePath(nibbles: path).key.prefix(32)) })
        var found: [Hash32] = []
        func visit(_ hash: Hash32) -> Bool {
            guard TriePath(hash.bytes, count: path.count).nibbles == path else { return false }
            if let except, TriePath(hash.bytes, count: except.count).nibbles == except { return true }
            found.append(hash)
            return true
        }
        try ResponseError.reading { () throws(StorageError) in
            if let account {
                try state.forEachSlot(of: account, from: start) { hash, _ in visit(hash) }
            } else {
                try state.forEachAccount(from: start) { hash, _ in visit(hash) }
            }
        }
        for hash in found {
            if let account { changes.set(slot: hash, of: account, to: []) } else { changes.set(nil, at: hash) }
        }
    }
}
