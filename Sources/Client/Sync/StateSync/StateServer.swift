import StarlingBlocks
package import StarlingEthWire
import StarlingPrimitives
import StarlingRLP
package import StarlingStorage
import StarlingTrie

/// Responds to `snap` requests from a snapshot of the store, so concurrent imports don't affect what it reads.
///
/// It serves the states whose tries are kept, as go-ethereum does. For another state the response is empty.
package struct StateServer: Sendable {
    /// The error for a request that no correct node sends. It gets no response.
    package struct InvalidRequest: Error, Hashable, Sendable {}

    /// go-ethereum's limit of a response, in bytes.
    package static let maxBytes = 2 << 20

    let chain: ChainStore

    /// A server of the states in a store.
    package init(_ chain: ChainStore) { self.chain = chain }

    /// The response to a request.
    ///
    /// - Parameter maxBytes: the soft limit of the response, unless the request has a lower one. With 0 the response is
    ///   empty.
    /// - Complexity: O(bytes of the response), and the nodes on two paths.
    package func response(
        to request: SnapRequest, id: UInt64, maxBytes: Int
    ) throws(InvalidRequest) -> SnapMessage {
        // Even a request for 0 bytes gets one item, because the limit is soft.
        let bytes = min(Int(clamping: request.bytes), maxBytes)
        var writer = RLPWriter()
        do {
            switch request {
            case _ where maxBytes == 0: writer = Self.empty(request)
            case .accounts(let root, let origin, let limit, _):
                try writeAccounts(root, from: origin, to: limit, bytes, &writer)
            case .slots(let root, let accounts, let origin, let limit, _):
                try writeSlots(root, of: accounts, from: origin, to: limit, bytes, &writer)
            case .codes(let hashes, _): try writeCodes(hashes, bytes, &writer)
            case .nodes(let root, let sets, _): try writeNodes(root, sets, bytes, &writer)
            case .accessLists(let hashes, _): try writeAccessLists(hashes, bytes, &writer)
            }
        } catch let error as InvalidRequest {
            throw error
        } catch {
            // The state was just pruned, or is corrupt. An empty response is better than a wrong one.
            writer = Self.empty(request)
        }
        return .response(SnapMessageID(rawValue: request.id.rawValue + 1) ?? request.id, id: id, writer.bytes)
    }

    private static func empty(_ request: SnapRequest) -> RLPWriter {
        var writer = RLPWriter()
        writer.writeEmptyList()
        switch request {
        case .accounts, .slots: writer.writeEmptyList()
        case .codes, .nodes, .accessLists: break
        }
        return writer
    }

    private func writeAccounts(
        _ root: Hash32, from origin: Hash32, to limit: Hash32, _ bytes: Int, _ writer: inout RLPWriter
    ) throws {
        guard let state = try chain.state(root: root) else {
            writer.writeEmptyList()
            return writer.writeEmptyList()
        }
        var last: Hash32?
        var size = 0
        // The framing adds a tenth at most, and the proof some kilobytes.
        writer.reserveCapacity(bytes + bytes / 10 + 16_384)
        try writer.list(ofAbout: bytes) { items in
            try state.visitAccounts(from: origin) { hash, slim in
                hash.withUnsafeBytes { items.write(pairOf: $0, slim) }
                size += 32 + slim.count
                last = hash
                // Like go-ethereum, with one account beyond the limit, so that a range without accounts is proved too.
                return hash < limit && size <= bytes
            }
        }
        var tries = try StateTries(state)
        writer.writeProof(
            try tries.withTrie(of: nil) { trie throws(TrieError) in
                try RangeProof.nodes(from: origin.bytes, through: (last ?? origin).bytes, in: &trie)
            })
    }

    private func writeSlots(
        _ root: Hash32, of accounts: [Hash32], from origin: Hash32, to limit: Hash32, _ bytes: Int,
        _ writer: inout RLPWriter
    ) throws {
        guard let state = try chain.state(root: root) else {
            writer.writeEmptyList()
            return writer.writeEmptyList()
        }
        // Up to this limit, a storage trie is completed rather than truncated, which would require a proof.
        let hardLimit = bytes + bytes / 10
        var lists = RLPWriter()
        var proof: [[UInt8]] = []
        var size = 0
        for (index, account) in accounts.enumerated() where size <= bytes && proof.isEmpty {
            let (first, end) = index == 0 ? (origin, limit) : (.zero, SnapRequest.lastHash)
            var items = RLPWriter()
            var last: Hash32?
            // Whether slots may follow: the size limit or the end of the range is reached.
            var isCutOff = false
            try state.visitSlots(of: account, from: first) { slot, value in
                guard size < hardLimit else {
                    isCutOff = true
                    return false
                }
                items.list { item in
                    item.write(slot)
                    item.write(value)
                }
                size += 32 + value.count
                last = slot
                isCutOff = slot >= end && end < SnapRequest.lastHash
                return slot < end
            }
            if last != nil { lists.write(listOf: items.bytes[...]) }
            guard !first.isZero || isCutOff && last != nil else { continue }
            var tries = try StateTries(state)
            proof = try tries.withTrie(of: account) { trie throws(TrieError) in
                try RangeProof.nodes(from: first.bytes, through: (last ?? first).bytes, in: &trie)
            }
            break
        }
        writer.write(listOf: lists.bytes[...])
        writer.writeProof(proof)
    }

    private func writeCodes(_ hashes: [Hash32], _ bytes: Int, _ writer: inout RLPWriter) throws {
        try writer.list { list in
            var size = 0
            for hash in hashes where size <= bytes {
                guard let code = hash == .emptyCodeHash ? [] : try chain.code(hash) else { continue }
                list.write(code)
                size += code.count
            }
        }
    }

    private func writeNodes(
        _ root: Hash32, _ sets: [[[UInt8]]], _ bytes: Int, _ writer: inout RLPWriter
    ) throws {
        guard sets.allSatisfy({ !$0.isEmpty }) else { throw InvalidRequest() }
        guard let state = try chain.state(root: root) else { return writer.writeEmptyList() }
        var tries = try StateTries(state)
        try writer.list { list in
            var size = 0
            for set in sets where size <= bytes {
                var (account, paths) = (Hash32?.none, set[...])
                if set.count > 1 {
                    // An account that doesn't exist has no entry at all.
                    guard let hash = Hash32(set[0]), try state.account(hash) != nil else { continue }
                    (account, paths) = (hash, set.dropFirst())
                }
                for path in paths where size <= bytes {
                    let node = try Self.nibbles(path).flatMap { nibbles in
                        try tries.withTrie(of: account) { trie throws(TrieError) in try trie.node(at: nibbles) }
                    }
                    // A path without a node gets an empty entry.
                    list.write(node ?? [])
                    size += node?.count ?? 0
                }
            }
        }
    }

    /// The nibbles of a path; nil for one that ends in a leaf, which go-ethereum doesn't find.
    private static func nibbles(_ path: [UInt8]) throws -> [UInt8]? {
        guard !path.isEmpty else { return [] }
        guard let decoded = try? HexPrefix.decode(path[...]) else { throw InvalidRequest() }
        return decoded.isLeaf ? nil : decoded.nibbles
    }

    private func writeAccessLists(_ hashes: [Hash32], _ bytes: Int, _ writer: inout RLPWriter) throws {
        try writer.list { list in
            var size = 0
            for hash in hashes where size <= bytes {
                let item = try chain.encodedAccessList(hash) ?? [0x80]
                list.writeRaw(item)
                size += item.count
            }
        }
    }
}

extension RLPWriter {
    fileprivate mutating func writeProof(_ nodes: [[UInt8]]) {
        list { list in for node in nodes { list.write(node) } }
    }
}
