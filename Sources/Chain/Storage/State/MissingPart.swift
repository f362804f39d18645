package import StarlingBlocks
package import StarlingKeyValue
package import StarlingPrimitives
import StarlingRLP

/// A part of the state that snap sync still has to download.
///
/// The parts are stored in `missing_state`. One batch stages a response's data, removes the part that it fills, and
/// adds the parts that it reveals. After a restart, a sync therefore resumes from its last stored response.
package enum MissingPart: Hashable, Sendable {
    /// Accounts whose hashes lie in this range.
    case accounts(HashRange)
    case slots(MissingSlots)
    /// The code with this hash.
    case code(Hash32)
    /// The changes since a pivot block from which some data was downloaded. This marks a state that mixes several
    /// pivots, so its tries must be rebuilt and healed. With a single pivot, range proofs supply the trie nodes.
    case changes(since: BlockID)
}

/// Slots of one account that are missing.
package struct MissingSlots: Hashable, Sendable {
    /// The hash of the account's address.
    package let account: Hash32
    /// The account's storage root in `state`.
    package private(set) var root: Hash32
    /// The state root at which the account was downloaded. Its storage may differ in other states.
    package private(set) var state: Hash32
    /// The hashes of the slots.
    package var range: HashRange

    package init(of account: Hash32, root: Hash32, in state: Hash32, _ range: HashRange = .all) {
        (self.account, self.root, self.state, self.range) = (account, root, state, range)
    }

    /// Returns the same range of slots, for the account's storage root in another state.
    package func moved(to root: Hash32, in state: Hash32) -> MissingSlots {
        MissingSlots(of: account, root: root, in: state, range)
    }
}

extension MissingPart {
    private static let kinds: (accounts: UInt8, slots: UInt8, code: UInt8, changes: UInt8) = (0, 1, 2, 3)

    fileprivate var record: (key: [UInt8], value: [UInt8]) {
        switch self {
        case .accounts(let range): ([Self.kinds.accounts] + range.first.bytes, range.last.bytes)
        case .slots(let slots):
            (
                [Self.kinds.slots] + slots.account.bytes + slots.range.first.bytes,
                slots.range.last.bytes + slots.root.bytes + slots.state.bytes
            )
        case .code(let hash): ([Self.kinds.code] + hash.bytes, [])
        case .changes(let block): ([Self.kinds.changes] + Schema.blockKey(block.number, block.hash), [])
        }
    }

    fileprivate init?(_ key: [UInt8], _ value: [UInt8]) {
        guard let kind = key.first, let hash = Hash32(key.dropFirst().prefix(32)) else { return nil }
        switch kind {
        case Self.kinds.accounts:
            guard let last = Hash32(value), let range = HashRange(hash, last) else { return nil }
            self = .accounts(range)
        case Self.kinds.slots:
            guard let first = Hash32(key.dropFirst(33)), let last = Hash32(value.prefix(32)),
                let root = Hash32(value.dropFirst(32).prefix(32)), let state = Hash32(value.dropFirst(64)),
                let range = HashRange(first, last)
            else { return nil }
            self = .slots(MissingSlots(of: hash, root: root, in: state, range))
        case Self.kinds.code: self = .code(hash)
        case Self.kinds.changes:
            guard let number = Schema.number(key[1..<9]), let hash = Hash32(key[9...]) else { return nil }
            self = .changes(since: BlockID(number: number, hash: hash))
        default: return nil
        }
    }
}

extension WriteBatch {
    /// Adds a part that is to be fetched. It replaces any part that begins at the same hash.
    package mutating func put(_ part: MissingPart) {
        let (key, value) = part.record
        put(.missingState, key, value)
    }

    /// Removes a part that was fetched.
    package mutating func delete(_ part: MissingPart) { delete(.missingState, part.record.key) }
}

extension ChainStore {
    /// The parts of the state that are missing: accounts, slots, codes, then changes.
    package func missingParts() throws(StorageError) -> [MissingPart] {
        var parts: [MissingPart] = []
        try store.visit(.missingState, from: []) { (key, value) throws(StorageError) in
            guard let part = MissingPart(Array(key), Array(value)) else {
                throw .malformedRecord(.missingState, key: Array(key), .invalidValue)
            }
            parts.append(part)
            return true
        }
        return parts
    }
}
