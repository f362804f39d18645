import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
package import StarlingKeyValue
import StarlingPrimitives
package import StarlingRLP
package import StarlingStorage

/// The accounts of a development chain, for `anvil_dumpState` and `anvil_loadState`.
///
/// The encoding is the RLP list `[format, timestamp, [[account hash, nonce, balance, code, [[slot hash, value], …]], …]]`, with hashes in
/// ascending order. It isn't anvil's format, which needs the addresses and slots: the database only has their hashes.
package struct StateDump: Sendable {
    private struct Entry {
        let hash: Hash32
        let nonce: UInt64
        let balance: UInt256
        let code: [UInt8]
        /// The RLP-encoded values, by slot hash.
        var slots: [Hash32: [UInt8]] = [:]
    }

    private static let format: [UInt8] = Array("starling-state/1".utf8)
    /// The system contracts that record block history. They are left out because a dump doesn't contain the blocks.
    private static let excluded: [Hash32] = [SystemContracts.beaconRoots, SystemContracts.blockHashes].map {
        Keccak256.hash($0)
    }

    /// The timestamp of the block whose state was dumped.
    package let timestamp: UInt64
    private var entries: [Entry] = []

    /// Encodes a state. Returns nil if the result would exceed `maxBytes`.
    package static func encode(
        _ state: StateReader, timestamp: UInt64, maxBytes: Int
    ) throws(StorageError) -> [UInt8]? {
        var hashes: [Hash32] = []
        try state.forEachAccount { hash, _ in
            if !excluded.contains(hash) { hashes.append(hash) }
            return hashes.count * Hash32.byteCount <= maxBytes
        }
        var accounts = RLPWriter()
        for hash in hashes where accounts.bytes.count <= maxBytes {
            guard let account = try state.account(hash) else { continue }
            guard let code = try state.code(account.codeHash) else {
                throw .damaged(reason: "the code of account \(hash) is missing")
            }
            var slots = RLPWriter()
            try state.forEachSlot(of: hash) { slot, value in
                slots.list { pair in
                    pair.write(slot)
                    pair.writeRaw(value)
                }
                return slots.bytes.count <= maxBytes
            }
            accounts.list { entry in
                entry.write(hash)
                entry.write(account.nonce)
                entry.write(account.balance)
                entry.write(code)
                entry.write(listOf: slots.bytes[...])
            }
        }
        var dump = RLPWriter()
        dump.list { list in
            list.write(format)
            list.write(timestamp)
            list.write(listOf: accounts.bytes[...])
        }
        return dump.bytes.count <= maxBytes ? dump.bytes : nil
    }

    package init(decoding bytes: [UInt8]) throws(RLPError) {
        var reader = RLPReader(bytes)
        var list = try reader.readList()
        guard try list.readBytes() == Self.format[...] else { throw .invalidValue }
        timestamp = try list.read(UInt64.self)
        var accounts = try list.readList()
        while !accounts.isAtEnd {
            let entry = try Self.entry(&accounts)
            if let last = entries.last, entry.hash <= last.hash { throw .invalidValue }
            entries.append(entry)
        }
        try list.expectEnd()
        try reader.expectEnd()
    }

    private static func entry(_ accounts: inout RLPReader) throws(RLPError) -> Entry {
        var fields = try accounts.readList()
        var entry = Entry(
            hash: try fields.read(Hash32.self), nonce: try fields.read(UInt64.self),
            balance: try fields.read(UInt256.self), code: Array(try fields.readBytes()))
        var slots = try fields.readList()
        while !slots.isAtEnd {
            var pair = try slots.readList()
            let slot = try pair.read(Hash32.self)
            entry.slots[slot] = Array(pair.remaining)
            guard try !pair.read(UInt256.self).isZero else { throw .invalidValue }
            try pair.expectEnd()
        }
        try fields.expectEnd()
        return entry
    }

    /// The changes that replace the dump's accounts, with all of their storage, in the state after a block. Other accounts stay.
    func diff(to head: ChainHead, in store: ChainStore) throws(ExecutionError) -> StateDiff {
        do throws(StateError) {
            let state = try store.state(after: head.hash)
            var tries = try StateTries(state)
            var codes: [Hash32: [UInt8]] = [:]
            for entry in entries {
                let (old, slots): (Account?, [SlotChange])
                do throws(StorageError) {
                    (old, slots) = (try state.account(entry.hash), try Self.slotChanges(entry, in: state))
                } catch {
                    throw .storage(error)
                }
                var account = old ?? Account()
                (account.nonce, account.balance) = (entry.nonce, entry.balance)
                account.codeHash = Keccak256.hash(entry.code)
                guard account != old || !slots.isEmpty else { continue }
                if account.hasCode { codes[account.codeHash] = entry.code }
                _ = try tries.update(account, replacing: old, at: entry.hash, slots: slots)
            }
            var diff = tries.commit()
            diff.codes = codes.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
            return diff
        } catch {
            throw ExecutionError(error)
        }
    }

    private static func slotChanges(_ entry: Entry, in state: StateReader) throws(StorageError) -> [SlotChange] {
        var missing = entry.slots
        var changes: [SlotChange] = []
        try state.forEachSlot(of: entry.hash) { slot, old in
            let new = missing.removeValue(forKey: slot) ?? []
            if new != old { changes.append(SlotChange(slot, from: old, to: new)) }
            return true
        }
        changes += missing.map { SlotChange($0.key, from: [], to: $0.value) }
        return changes.sorted { $0.hash < $1.hash }
    }
}
