package import StarlingDevP2P
package import StarlingPrimitives
package import StarlingRLP

/// The message ids of `snap` (devp2p's caps/snap.md, EIP-8189).
package enum SnapMessageID: UInt8, CaseIterable, Hashable, Sendable {
    case getAccountRange = 0x00
    case accountRange = 0x01
    case getStorageRanges = 0x02
    case storageRanges = 0x03
    case getByteCodes = 0x04
    case byteCodes = 0x05
    /// Only in snap/1.
    case getTrieNodes = 0x06
    /// Only in snap/1.
    case trieNodes = 0x07
    /// From snap/2 on.
    case getBlockAccessLists = 0x08
    /// From snap/2 on.
    case blockAccessLists = 0x09

    /// Whether a version has the message.
    func isIn(version: UInt64) -> Bool {
        switch self {
        case .getAccountRange, .accountRange, .getStorageRanges, .storageRanges, .getByteCodes, .byteCodes: true
        case .getTrieNodes, .trieNodes: version == 1
        case .getBlockAccessLists, .blockAccessLists: version >= 2
        }
    }
}

/// A message of `snap`, by which nodes fetch the state of a block in ranges with proofs.
package enum SnapMessage: Sendable {
    case request(id: UInt64, SnapRequest)
    /// A response to the request with this id: the RLP items after the id.
    case response(SnapMessageID, id: UInt64, [UInt8])
}

/// A request for a part of the state, or for block access lists. `bytes` is the soft limit on the response's size.
package enum SnapRequest: Hashable, Sendable {
    /// Accounts from `origin` on, up to the first one at or after `limit`.
    case accounts(root: Hash32, origin: Hash32, limit: Hash32, bytes: UInt64)
    /// The storage slots of each account. `origin` and `limit` apply only to the first account.
    case slots(root: Hash32, accounts: [Hash32], origin: Hash32, limit: Hash32, bytes: UInt64)
    case codes([Hash32], bytes: UInt64)
    /// Sets of paths: one path in the account trie, or an account and paths in its storage trie.
    case nodes(root: Hash32, paths: [[[UInt8]]], bytes: UInt64)
    /// The access lists of blocks.
    case accessLists([Hash32], bytes: UInt64)

    /// The maximum number of hashes or paths that are decoded from a request; go-ethereum serves no more either.
    package static let maxCount = 1_024

    /// The greatest hash.
    package static let lastHash = Hash32([UInt8](repeating: 0xff, count: 32)) ?? .zero

    /// The id of the request's message.
    package var id: SnapMessageID {
        switch self {
        case .accounts: .getAccountRange
        case .slots: .getStorageRanges
        case .codes: .getByteCodes
        case .nodes: .getTrieNodes
        case .accessLists: .getBlockAccessLists
        }
    }

    /// The soft limit of the response.
    package var bytes: UInt64 {
        switch self {
        case .accounts(_, _, _, let bytes), .slots(_, _, _, _, let bytes), .codes(_, let bytes),
            .nodes(_, _, let bytes),
            .accessLists(_, let bytes):
            bytes
        }
    }
}

extension SnapMessage: VersionedMessage {
    package static func traceName(of id: UInt8) -> String? { traceName(ofCase: SnapMessageID(rawValue: id)) }

    package static func messageCount(version: UInt64) -> UInt8 { version == 1 ? 8 : 10 }

    package static func use(of id: UInt8) -> MessageUse { id & 1 == 0 ? .request : .other }

    package var id: UInt8 {
        switch self {
        case .request(_, let request): request.id.rawValue
        case .response(let id, _, _): id.rawValue
        }
    }

    package var uploadClass: UploadClass {
        switch self {
        case .request: .control
        case .response: .serving
        }
    }

    package func encode(version: UInt64, into writer: inout RLPWriter) {
        switch self {
        case .request(let id, let request):
            writer.list { list in
                list.write(id)
                request.encode(to: &list)
            }
        case .response(_, let id, let items):
            writer.list(ofAbout: items.count) { list in
                list.write(id)
                list.writeRaw(items)
            }
        }
    }

    package init(id: UInt8, payload: ArraySlice<UInt8>, version: UInt64) throws(WireError) {
        guard let id = SnapMessageID(rawValue: id), id.isIn(version: version) else { throw .unknownMessageID(id) }
        do throws(RLPError) {
            var reader = RLPReader(payload)
            var list = try reader.readList()
            let requestID = try list.read(UInt64.self)
            if let request = try SnapRequest(id, from: &list) {
                try list.expectEnd()
                self = .request(id: requestID, request)
            } else {
                self = .response(id, id: requestID, Array(list.remaining))
            }
        } catch {
            throw .malformed(error)
        }
    }
}

extension SnapRequest {
    fileprivate func encode(to list: inout RLPWriter) {
        switch self {
        case .accounts(let root, let origin, let limit, let bytes):
            for hash in [root, origin, limit] { list.write(hash) }
            list.write(bytes)
        case .slots(let root, let accounts, let origin, let limit, let bytes):
            list.write(root)
            list.write(list: accounts)
            list.write(origin)
            list.write(limit)
            list.write(bytes)
        case .codes(let hashes, let bytes), .accessLists(let hashes, let bytes):
            list.write(list: hashes)
            list.write(bytes)
        case .nodes(let root, let sets, let bytes):
            list.write(root)
            list.list { list in
                for paths in sets { list.list { list in for path in paths { list.write(path) } } }
            }
            list.write(bytes)
        }
    }

    /// Decodes a request; nil if `id` is that of a response.
    fileprivate init?(_ id: SnapMessageID, from list: inout RLPReader) throws(RLPError) {
        switch id {
        case .getAccountRange:
            self = .accounts(
                root: try list.read(), origin: try list.read(), limit: try list.read(), bytes: try list.read())
        case .getStorageRanges:
            let root = try list.read(Hash32.self)
            let accounts = try list.readFirstHashes(Self.maxCount)
            let (origin, limit) = (try list.readBytes(limit: 32), try list.readBytes(limit: 32))
            // An empty origin or limit leaves that end of the range open.
            self = .slots(
                root: root, accounts: accounts, origin: Hash32(origin) ?? .zero,
                limit: Hash32(limit) ?? Self.lastHash, bytes: try list.read())
        case .getByteCodes: self = .codes(try list.readFirstHashes(Self.maxCount), bytes: try list.read())
        case .getTrieNodes:
            let root = try list.read(Hash32.self)
            var sets = try list.readList()
            var paths: [[[UInt8]]] = []
            var left = Self.maxCount
            while !sets.isAtEnd, left > 0 {
                var items = try sets.readList()
                var set: [[UInt8]] = []
                // An account doesn't count, and is never separated from its first path: alone, it would be read as a path.
                while !items.isAtEnd, set.count <= left { set.append(Array(try items.readBytes(limit: 65))) }
                left -= max(1, set.count - 1)
                paths.append(set)
            }
            self = .nodes(root: root, paths: paths, bytes: try list.read())
        case .getBlockAccessLists: self = .accessLists(try list.readFirstHashes(Self.maxCount), bytes: try list.read())
        case .accountRange, .storageRanges, .byteCodes, .trieNodes, .blockAccessLists: return nil
        }
    }
}
