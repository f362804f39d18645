import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingTrie

// Checks account and storage ranges against their proofs, and bytecode against its hash.
extension StateCheck {
    /// A storage trie is split into ranges of about this many slots, estimated from the density of a response.
    private static let slotsPerPart = 16_384.0

    mutating func checkAccounts(_ range: HashRange, _ reader: inout RLPReader) throws(ResponseError) {
        guard let (accounts, hasMore) = try readAccounts(range, &reader) else {
            verdict = .absent
            return
        }
        batch.delete(.accounts(range))
        recordPivot()
        if let first = accounts.keys.first {
            batch.stage(accounts: accounts.items, from: first)
            stagedBytes += accounts.items.count
        }
        counts.accounts += UInt64(accounts.keys.count)
        payloadBytes += accounts.items.count
        for (hash, account) in accounts.contracts {
            if account.storageRoot != .emptyTrieRoot {
                add(.slots(MissingSlots(of: hash, root: account.storageRoot, in: request.pivot.root)))
            }
            try addCode(of: account)
        }
        guard hasMore, let last = accounts.keys.last, let rest = range.after(last) else { return }
        // The rest is worth two requests if it is several times as large as this response.
        let isLarge = rest.share > 4 * (HashRange(range.first, last)?.share ?? 1) && payloadBytes >= request.bytes / 2
        for part in rest.split(into: request.splitsRest && isLarge ? 2 : 1) { add(.accounts(part)) }
        isTruncated = true
    }

    mutating func checkAccount(
        _ hash: Hash32, _ parts: [MissingSlots], _ reader: inout RLPReader
    ) throws(ResponseError) {
        guard let range = HashRange(hash, hash), let (accounts, _) = try readAccounts(range, &reader) else {
            verdict = .absent
            return
        }
        let account = try ResponseError.checking { () throws(RLPError) -> Account? in
            var items = RLPReader(accounts.items)
            guard !items.isAtEnd else { return nil }
            var item = try items.readList()
            try item.skip()
            return try Account(slim: Array(item.readRaw()))
        }
        if request.isHealing {
            changes.set(account, at: hash)
        } else {
            batch.stage(newer: account, at: hash)
            recordPivot()
        }
        if let account { try addCode(of: account) }
        for part in parts {
            batch.delete(.slots(part))
            guard let root = account?.storageRoot, root != .emptyTrieRoot else { continue }
            add(.slots(part.moved(to: root, in: request.pivot.root)))
        }
    }

    /// Returns the response's accounts within a range, and whether the range may have more; nil if the peer lacks the state.
    private mutating func readAccounts(
        _ range: HashRange, _ reader: inout RLPReader
    ) throws(ResponseError) -> (accounts: RangeEntries, hasMore: Bool)? {
        try ResponseError.checking {
            var list = try reader.readList()
            let proof = try RangeEntries.readProof(&reader)
            if list.isAtEnd, proof.isEmpty { return nil }
            var entries = RangeEntries(items: list.remaining)
            // An account takes at least 38 bytes, and about 64 more in the trie.
            entries.packed.reserve(count: entries.items.count / 38, bytes: 3 * entries.items.count)
            while !list.isAtEnd {
                var item = try list.readList()
                let hash = try item.read(Hash32.self)
                let slim = try item.readRaw()
                try item.expectEnd()
                if slim.withUnsafeBytes({ PlainAccount.withRLP(slim: $0) { entries.append(hash, $0) } }) { continue }
                let account = try Account(slim: Array(slim))
                account.rlp.withUnsafeBytes { entries.append(hash, $0) }
                entries.contracts.append((hash, account))
            }
            // Without a proof, the response must contain the whole state.
            let nodes = proof.isEmpty ? nil : proof
            let hasMore: Bool
            do throws(TrieError) {
                hasMore = try verify(entries, of: .zero, range, request.pivot.root, nodes)
            } catch {
                guard entries.keys.isEmpty else { throw error }
                return nil
            }
            try entries.cut(to: range)
            return (entries, hasMore)
        }
    }

    /// Verifies a range proof, and stores the trie nodes that it yields.
    ///
    /// - Parameter owner: zero for accounts, else the account whose slots these are.
    /// - Returns: whether there may be more in the range.
    private mutating func verify(
        _ entries: RangeEntries, of owner: Hash32, _ range: HashRange, _ root: Hash32, _ proof: [[UInt8]]?
    ) throws(TrieError) -> Bool {
        let (hasMore, nodes) = try RangeProof.verify(
            root: root, first: range.first.bytes, entries: entries.packed, nodes: proof, keepsNodes: isSinglePivot)
        var covered = range
        // What follows the last entry comes with the next response.
        if hasMore, let last = entries.keys.last { covered.last = min(last, range.last) }
        stagedBytes += batch.stage(nodes, of: owner, in: covered)
        return covered != range
    }

    /// Records the response's pivot, if the state now mixes several pivots.
    private mutating func recordPivot() { if !isSinglePivot { add(.changes(since: request.pivot.block)) } }

    private mutating func addCode(of account: Account) throws(ResponseError) {
        guard account.hasCode else { return }
        let code = try ResponseError.reading { () throws(StorageError) in try chain.code(account.codeHash) }
        if code == nil { add(.code(account.codeHash)) }
    }

    private mutating func add(_ part: MissingPart) {
        missing.append(part)
        if !request.isHealing { batch.put(part) }
    }

    mutating func checkSlots(_ parts: [MissingSlots], _ reader: inout RLPReader) throws(ResponseError) {
        var lists = try ResponseError.checking { try reader.readList() }
        let proof = try ResponseError.checking { try RangeEntries.readProof(&reader) }
        guard !lists.isAtEnd || !proof.isEmpty else {
            // Either the peer lacks the state, or the accounts are from an earlier pivot and their storage is now empty.
            guard parts.contains(where: isFromEarlierPivot) else {
                verdict = .absent
                return
            }
            for part in parts { stale[part.account, default: []].append(part) }
            return
        }
        for (index, part) in parts.enumerated() {
            guard !lists.isAtEnd || index == 0 else {
                missing.append(.slots(part))
                isTruncated = true
                continue
            }
            let isLast = lists.isAtEnd
            var entries = isLast ? RangeEntries() : try ResponseError.checking { try RangeEntries.slots(&lists) }
            let nodes = lists.isAtEnd && !proof.isEmpty ? proof : nil
            let hasMore: Bool
            do throws(TrieError) {
                hasMore = try verify(entries, of: part.account, part.range, part.root, nodes)
            } catch {
                if isLast, !isFromEarlierPivot(part) {
                    verdict = .absent
                    return
                }
                // The storage of an account from an earlier pivot may have changed. If it is now empty, the response
                // has no list for it, and an identical list of the next account may have been matched to it. The peer isn't at fault then.
                guard parts[...index].contains(where: isFromEarlierPivot) else { throw .invalid }
                let isStale = isFromEarlierPivot(part)
                if isStale { stale[part.account, default: []].append(part) }
                missing += parts[(isStale ? index + 1 : index)...].map { .slots($0) }
                return
            }
            try ResponseError.checking { try entries.cut(to: part.range) }
            store(entries, of: part, hasMore: hasMore)
        }
        guard lists.isAtEnd else { throw .invalid }
    }

    /// Whether the account of these slots comes from an earlier pivot.
    private func isFromEarlierPivot(_ part: MissingSlots) -> Bool { part.state != request.pivot.root }

    private mutating func store(_ slots: RangeEntries, of part: MissingSlots, hasMore: Bool) {
        guard !request.isHealing else {
            // Healing requests a single slot. If it was deleted, the response has the next one instead.
            let slot = part.range.first
            return changes.set(
                slot: slot, of: part.account, to: slots.keys.isEmpty ? [] : Array(slots.packed.value(at: slots.start)))
        }
        batch.delete(.slots(part))
        recordPivot()
        if let first = slots.keys.first {
            batch.stage(slots: slots.items, of: part.account, from: first)
            stagedBytes += slots.items.count
        }
        counts.slots += UInt64(slots.keys.count)
        payloadBytes += slots.items.count
        estimate.downloaded(part)
        guard hasMore, let last = slots.keys.last, let rest = part.range.after(last) else { return }
        isTruncated = true
        let covered: Double = HashRange(part.range.first, last)?.share ?? 0
        let density: Double = covered > 0 ? Double(slots.keys.count) / covered : 0
        let count: Int = Int(min(density * rest.share, 1e9) / Self.slotsPerPart)
        for range in rest.split(into: min(StateTask.ranges, count)) {
            var next = part
            next.range = range
            add(.slots(next))
            estimate.expect(next, density: density)
        }
    }

    mutating func checkCodes(_ hashes: [Hash32], _ reader: inout RLPReader) throws(ResponseError) {
        var rest = hashes[...]
        var list = try ResponseError.checking { try reader.readList() }
        while !list.isAtEnd {
            let code = Array(try ResponseError.checking { try list.readBytes() })
            let hash = Keccak256.hash(code)
            guard let index = rest.firstIndex(of: hash) else { throw .invalid }
            missing += rest[..<index].map { .code($0) }
            batch.put(code: code, hash: hash)
            batch.delete(.code(hash))
            counts.codes += 1
            payloadBytes += code.count
            rest = rest[(index + 1)...]
        }
        if rest.count == hashes.count { verdict = .absent }
        isTruncated = !rest.isEmpty
        missing += rest.map { .code($0) }
    }
}
