import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingStorage
import StarlingTrie

/// A request in flight for a part of the state.
struct StateRequest: Sendable {
    /// Eight times the largest request. A larger response is dropped unchecked, because checking takes twenty times its size.
    private static let maxResponseBytes: Int = 4 << 20

    enum Content: Sendable {
        case accounts(HashRange)
        /// Several whole storage tries, or a range of one.
        case slots([MissingSlots])
        case codes([Hash32])
        /// An account that may have changed since it was fetched, with its missing slots.
        case account(Hash32, [MissingSlots])
        case nodes([TrieNodePosition])

        var isNodes: Bool { if case .nodes = self { true } else { false } }
    }

    let content: Content
    let pivot: StatePivot
    /// Whether the request is for healing. The response then yields changes to the existing tries (`StateChanges`).
    let isHealing: Bool
    /// The soft limit of the response.
    let bytes: Int
    /// Whether to split the accounts that the response leaves, so that two peers can share them.
    var splitsRest: Bool = false
    /// The size below which a truncated response isn't used.
    var leastBytes: Int = 0

    /// The offence of a response of this kind and size; nil if it can be checked.
    func offence(in response: SnapMessageID, bytes: Int) -> Offence? {
        guard bytes <= Self.maxResponseBytes else { return .uselessResponse }
        return message.map { $0.id.rawValue + 1 == response.rawValue } == true ? nil : .protocolBreach
    }

    /// The message; nil for an empty request.
    var message: SnapRequest? {
        let bytes = UInt64(bytes)
        switch content {
        case .accounts(let range):
            return .accounts(root: pivot.root, origin: range.first, limit: range.last, bytes: bytes)
        case .slots(let parts):
            guard let first = parts.first else { return nil }
            return .slots(
                root: pivot.root, accounts: parts.map(\.account), origin: first.range.first, limit: first.range.last,
                bytes: bytes)
        case .codes(let hashes): return .codes(hashes, bytes: bytes)
        case .account(let hash, _):
            // One account; the response may have the next one too.
            return .accounts(root: pivot.root, origin: hash, limit: hash, bytes: 1)
        case .nodes(let nodes):
            return .nodes(root: pivot.root, paths: nodes.map(\.path), bytes: bytes)
        }
    }
}

/// A node of the pivot's tries that this node's state doesn't have.
struct TrieNodePosition: Hashable, Sendable {
    /// The account whose storage trie is meant; nil for the account trie.
    let account: Hash32?
    /// The node's path from the root.
    let nibbles: [UInt8]
    let hash: Hash32

    /// The path as encoded in GetTrieNodes.
    var path: [[UInt8]] { (account.map { [$0.bytes] } ?? []) + [HexPrefix.encode(nibbles, isLeaf: false)] }
}
