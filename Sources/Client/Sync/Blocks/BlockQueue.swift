import StarlingBlocks
import StarlingPrimitives

/// The blocks between the last imported one and the last accepted header: linked headers, and their bodies, which
/// arrive in any order.
struct BlockQueue: Sendable {
    private enum Body: Sendable {
        case missing
        /// The request with this ID has it, or its response is being checked.
        case inFlight(UInt64)
        case downloaded(Block, bytes: Int)
    }

    private struct Slot: Sendable {
        let header: Header
        let hash: Hash32
        var body: Body
    }

    /// Ordered by number, without gaps.
    private var slots: [Slot] = []
    /// The approximate size of the headers and bodies in memory, which equals their encoded size.
    private(set) var bytes = 0
    /// The recent size of bodies, to reserve memory for requested ones.
    private(set) var bodyEstimate: Int
    /// The number of blocks whose bodies are requested or being checked.
    private(set) var inFlightCount = 0

    init(minBodyEstimate: Int) { bodyEstimate = minBodyEstimate }

    var count: Int { slots.count }
    var isEmpty: Bool { slots.isEmpty }
    var firstNumber: UInt64? { slots.first?.header.number }

    /// Whether the body of the first block, for which all others wait, is missing and not requested.
    var isFirstMissing: Bool { if case .missing = slots.first?.body { true } else { false } }

    /// Whether a block is queued and its body is still needed.
    func lacksBody(_ number: UInt64) -> Bool {
        guard let index = index(number) else { return false }
        return if case .downloaded = slots[index].body { false } else { true }
    }

    /// Appends a header that follows the last one. If its roots show an empty body, the block is complete.
    mutating func append(_ header: Header, hash: Hash32) {
        var slot = Slot(header: header, hash: hash, body: .missing)
        if let body = Self.emptyBody(header) { slot.body = .downloaded(Block(header: header, body: body), bytes: 0) }
        slots.append(slot)
        bytes += header.estimatedSize
    }

    /// The blocks whose bodies were downloaded, with the sizes of those.
    var bodies: [(Block, bytes: Int)] {
        slots.compactMap { if case .downloaded(let block, let size) = $0.body, size > 0 { (block, size) } else { nil } }
    }

    /// A block's body, if it was downloaded.
    func body(of block: BlockID) -> (body: BlockBody, bytes: Int)? {
        guard contains(block), let index = index(block.number),
            case .downloaded(let found, let size) = slots[index].body
        else { return nil }
        return (found.body, size)
    }

    /// The numbers of those blocks that are queued, and whose bodies are still needed.
    func lacking(_ blocks: some Sequence<BlockID>) -> [UInt64] {
        blocks.filter { contains($0) && lacksBody($0.number) }.map(\.number)
    }

    func contains(_ block: BlockID) -> Bool { index(block.number).map { slots[$0].hash } == block.hash }

    /// The lowest blocks whose bodies a peer can be asked for.
    ///
    /// - Parameter room: the bytes that the queue may still take.
    func wanted(by offer: DownloadOffer, from lowest: UInt64, upTo last: UInt64?, room: Int) -> [(
        header: Header, hash: Hash32
    )] {
        // The first block's body is requested even at the memory limit, because all other blocks wait for it.
        let least = isFirstMissing && lowest <= firstNumber ?? 0 ? 1 : 0
        let fitting = max(least, (room - inFlightCount * bodyEstimate) / max(1, bodyEstimate))
        let numbers = missing(limit: offer.size, from: lowest, upTo: last, unrequested: fitting, orHeldBy: offer.takes)
        return offer.takes.isEmpty || !numbers.allSatisfy(isMissing) ? headers(numbers) : []
    }

    private func isMissing(_ number: UInt64) -> Bool {
        index(number).map { if case .missing = slots[$0].body { true } else { false } } ?? false
    }

    /// The numbers of the first `limit` blocks whose bodies aren't requested, from `lowest` up to `last`.
    ///
    /// - Parameters:
    ///   - unrequested: a further limit for those blocks, because they need more memory.
    ///   - holders: the requests whose blocks count as well.
    func missing(
        limit: Int, from lowest: UInt64 = 0, upTo last: UInt64?, unrequested: Int = .max,
        orHeldBy holders: [UInt64] = []
    ) -> [UInt64] {
        var numbers: [UInt64] = []
        guard let first = firstNumber, unrequested > 0 || !holders.isEmpty else { return numbers }
        var room = unrequested
        for index in slots.indices {
            // This is the number of a queued header, so it can't overflow.
            let number = first + UInt64(index)
            guard numbers.count < limit, last.map({ number <= $0 }) ?? true else { break }
            guard number >= lowest else { continue }
            switch slots[index].body {
            case .missing where room > 0:
                numbers.append(number)
                room -= 1
            case .inFlight(let holder) where holders.contains(holder): numbers.append(number)
            case .missing, .inFlight, .downloaded: break
            }
        }
        return numbers
    }

    /// The headers and hashes of those blocks that are still queued, in the order of `numbers`, which must be
    /// ascending.
    func headers(_ numbers: [UInt64]) -> [(header: Header, hash: Hash32)] {
        numbers.compactMap { number in index(number).map { (slots[$0].header, slots[$0].hash) } }
    }

    /// Gives the blocks to a request, even if another one has them.
    mutating func markInFlight(_ numbers: [UInt64], by request: UInt64) {
        for index in numbers.compactMap(index) {
            if case .downloaded = slots[index].body { continue }
            if case .missing = slots[index].body { inFlightCount += 1 }
            slots[index].body = .inFlight(request)
        }
    }

    /// Gives a request those of the blocks that no other one has.
    mutating func claim(_ numbers: [UInt64], by request: UInt64) {
        markInFlight(numbers.filter(isMissing), by: request)
    }

    /// Reverts `markInFlight` for blocks whose body hasn't arrived.
    mutating func markMissing(_ numbers: some Sequence<UInt64>, of request: UInt64) {
        for index in numbers.compactMap(index) {
            guard case .inFlight(request) = slots[index].body else { continue }
            slots[index].body = .missing
            inFlightCount -= 1
        }
    }

    /// Stores a checked block, even if its body was marked as missing in the meantime.
    mutating func fill(_ block: Block, bytes size: Int) {
        guard let index = index(block.number), slots[index].hash == block.hash else { return }
        switch slots[index].body {
        case .downloaded: return
        case .inFlight: inFlightCount -= 1
        case .missing: break
        }
        // The block may have another peer's header, and a hash needn't cover the seals.
        let header = slots[index].header
        slots[index].body = .downloaded(
            header == block.header ? block : Block(header: header, body: block.body), bytes: size)
        bytes += size
        // The estimate follows larger bodies at once, and smaller ones slowly.
        bodyEstimate = max(size, bodyEstimate - (bodyEstimate - size) / 8)
    }

    /// Removes and returns the complete blocks at the front, up to the limits; at least one if there is one.
    mutating func takeReady(maxCount: Int, maxBytes: Int) -> (blocks: [Block], bytes: Int) {
        var blocks: [Block] = []
        var taken = 0
        for slot in slots.prefix(maxCount) {
            guard case .downloaded(let block, let size) = slot.body else { break }
            let more = size + slot.header.estimatedSize
            guard blocks.isEmpty || taken + more <= maxBytes else { break }
            blocks.append(block)
            taken += more
        }
        slots.removeFirst(blocks.count)
        bytes -= taken

        return (blocks, taken)
    }

    /// Removes the blocks up to the last of these that is queued, because they are in the chain now, and returns their number.
    mutating func removeImported(_ blocks: [BlockID]) -> Int {
        guard let last = blocks.last(where: contains), let end = index(last.number) else { return 0 }
        for slot in slots[...end] {
            bytes -= slot.header.estimatedSize
            if case .downloaded(_, let size) = slot.body { bytes -= size }
            if case .inFlight = slot.body { inFlightCount -= 1 }
        }
        slots.removeFirst(end + 1)
        return end + 1
    }

    /// Removes the blocks at the front below a number, except for requested ones, and returns their headers.
    mutating func takeHeaders(below end: UInt64, maxCount: Int) -> [Header] {
        var headers: [Header] = []
        for slot in slots.prefix(maxCount) {
            guard slot.header.number < end else { break }
            if case .inFlight = slot.body { break }
            if case .downloaded(_, let size) = slot.body { bytes -= size }
            bytes -= slot.header.estimatedSize
            headers.append(slot.header)
        }
        slots.removeFirst(headers.count)
        return headers
    }

    private func index(_ number: UInt64) -> Int? {
        guard let first = firstNumber, number >= first, number - first < UInt64(slots.count) else { return nil }
        return Int(number - first)
    }

    /// The body that follows from a header with the roots of empty lists; nil for other headers.
    static func emptyBody(_ header: Header) -> BlockBody? {
        guard header.transactionsRoot == .emptyTrieRoot, header.ommersHash == .emptyListHash,
            header.withdrawalsRoot == nil || header.withdrawalsRoot == .emptyTrieRoot
        else { return nil }
        return BlockBody(withdrawals: header.withdrawalsRoot == nil ? nil : [])
    }
}

extension MutableCollection<BlockQueue> {
    /// Whether any of the queues has a block.
    func hold(_ block: BlockID) -> Bool { contains { $0.contains(block) } }

    mutating func update(_ change: (inout BlockQueue) -> Void) {
        for index in indices { change(&self[index]) }
    }
}
