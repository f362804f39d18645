import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// The blocks that are being assembled, in the order of their arrival. Bounded in bytes; the caller bounds the number
/// of forms per peer, and thereby their total number.
struct PartialBlocks<Form: AssemblyForm>: Sendable {
    private(set) var blocks: [PartialBlock<Form>] = []

    var count: Int { blocks.count }

    /// The memory that they take, in bytes.
    var bytes: Int { blocks.reduce(0) { $0 + $1.byteCount } }

    subscript(hash: Hash32) -> PartialBlock<Form>? { blocks.first { $0.hash == hash } }

    /// The number of blocks with a form from a peer. Overdue forms are counted separately from the others.
    func count(of peer: Peer, overdue: Bool = false) -> Int {
        blocks.count { $0.forms.contains { $0.sender == peer && ($0.state == .overdue) == overdue } }
    }

    /// The earliest time at which another sender is to be asked about one of the blocks.
    var deadline: Instant? { blocks.isEmpty ? nil : blocks.compactMap { $0.deadline }.min() }

    /// Adds a block, then removes forms until all fit in `limit` bytes. Each removal takes the largest form of the peer
    /// that uses the most memory, so a peer below an equal share loses nothing, whatever others send.
    mutating func insert(_ block: PartialBlock<Form>, limit: Int) {
        blocks.append(block)
        while bytes > limit, let (block, form) = largest {
            blocks[block].removeForm(at: form)
            if blocks[block].forms.isEmpty { blocks.remove(at: block) }
        }
    }

    /// The largest form of the peer whose forms take most memory.
    private var largest: (block: Int, form: Int)? {
        var held: [ConnectionID: Int] = [:]
        for block in blocks {
            for form in block.forms { held[form.sender.connection, default: 0] += form.byteCount }
        }
        let all = blocks.indices.flatMap { block in blocks[block].forms.indices.map { (block: block, form: $0) } }
        return all.max { left, right in
            let (one, other) = (blocks[left.block].forms[left.form], blocks[right.block].forms[right.form])
            let (ones, others) = (held[one.sender.connection] ?? 0, held[other.sender.connection] ?? 0)
            // The connection id breaks ties between peers, so that one peer loses its forms rather than each losing
            // some.
            return (ones, one.sender.connection.rawValue, one.byteCount)
                < (others, other.sender.connection.rawValue, other.byteCount)
        }
    }

    mutating func take(_ hash: Hash32) -> PartialBlock<Form>? {
        blocks.firstIndex { $0.hash == hash }.map { blocks.remove(at: $0) }
    }

    /// Removes blocks that are too far behind the head.
    mutating func removeAll(below number: UInt64) { blocks.removeAll { $0.number < number } }

    /// Removes and returns a block about which another sender is due to be asked.
    mutating func takeDue(_ now: Instant) -> PartialBlock<Form>? {
        blocks.firstIndex { $0.deadline.map { $0 <= now } ?? false }.map { blocks.remove(at: $0) }
    }

    /// Removes and returns the block that a peer's request for transactions belongs to; nil if it is gone.
    mutating func take(askedFor id: UInt64, of peer: Peer) -> PartialBlock<Form>? {
        blocks.firstIndex { $0.form(askedFor: id, of: peer) != nil }.map { blocks.remove(at: $0) }
    }

    /// Removes the forms of a peer that has disconnected, and removes and returns the blocks concerned.
    mutating func takeAll(of peer: Peer) -> [PartialBlock<Form>] {
        let concerned = blocks.filter { $0.form(of: peer) != nil }
        blocks.removeAll { $0.form(of: peer) != nil }
        return concerned.map { block in
            var block = block
            block.removeForms(of: peer)
            return block
        }
    }
}
