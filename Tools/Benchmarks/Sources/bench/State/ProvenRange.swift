import StarlingBlocks
import StarlingEthWire
import StarlingPrimitives
import StarlingRLP
import StarlingStorage
import StarlingSync

/// A range of a trie as a response proves it, decoded.
struct ProvenRange {
    let root: Hash32
    let first: [UInt8]
    var keys: [[UInt8]] = []
    var values: [[UInt8]] = []
    var nodes: [[UInt8]]?

    private init(_ root: Hash32, _ first: Hash32) { (self.root, self.first) = (root, first.bytes) }

    /// The ranges of a response: one of accounts, or one of each storage.
    static func all(in items: [UInt8], of request: SnapRequest, _ source: SourceState) throws -> [ProvenRange] {
        var reader = RLPReader(items)
        var list = try reader.readList()
        var ranges: [ProvenRange] = []
        switch request {
        case .accounts(let root, let origin, _, _):
            var range = ProvenRange(root, origin)
            while !list.isAtEnd {
                var item = try list.readList()
                let (key, slim) = (Array(try item.readBytes()), Array(try item.readRaw()))
                range.add(key, try Account(slim: slim).rlp)
            }
            ranges = [range]
        case .slots(_, let accounts, let origin, _, _):
            let state = try ChainStore(source.store).state(after: source.pivot.block.hash)
            for (index, account) in accounts.enumerated() where !list.isAtEnd {
                guard let root = try state.account(account)?.storageRoot else { continue }
                var range = ProvenRange(root, index == 0 ? origin : .zero)
                var slots = try list.readList()
                while !slots.isAtEnd {
                    var item = try slots.readList()
                    let (key, value) = (Array(try item.readBytes()), Array(try item.readBytes()))
                    range.add(key, value)
                }
                ranges.append(range)
            }
        case .codes, .nodes, .accessLists: return []
        }
        var proof = try reader.readList()
        var nodes: [[UInt8]] = []
        while !proof.isAtEnd { nodes.append(Array(try proof.readBytes())) }
        if !nodes.isEmpty, !ranges.isEmpty { ranges[ranges.count - 1].nodes = nodes }
        return ranges
    }

    private mutating func add(_ key: [UInt8], _ value: [UInt8]) {
        keys.append(key)
        values.append(value)
    }
}
