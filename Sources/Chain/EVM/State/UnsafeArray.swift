import StarlingPrimitives

/// A growable array for the interpreter's hot paths, without the bounds, ownership and exclusivity checks of `Array`.
/// Its owner must call `free`.
struct UnsafeArray<Element> {
    private(set) var start: UnsafeMutablePointer<Element>
    private(set) var count = 0
    private var capacity: Int

    init(capacity: Int) {
        start = .allocate(capacity: capacity)
        self.capacity = capacity
    }

    /// A pointer to an element, valid until the next `append`.
    @inline(__always)
    subscript(index: Int) -> UnsafeMutablePointer<Element> { start + index }

    @inline(__always)
    mutating func append(_ element: Element) {
        if count == capacity { grow() }
        (start + count).initialize(to: element)
        count += 1
    }

    /// Removes the last element. The array must not be empty.
    @inline(__always)
    mutating func removeLast() -> Element {
        count -= 1
        return (start + count).move()
    }

    @inline(never)
    private mutating func grow() {
        let larger = UnsafeMutablePointer<Element>.allocate(capacity: 2 * capacity)
        larger.moveInitialize(from: start, count: count)
        start.deallocate()
        start = larger
        capacity *= 2
    }

    func free() {
        start.deinitialize(count: count)
        start.deallocate()
    }
}

/// A hash index into an `UnsafeArray`, with open addressing and a load factor of at most one half. Its owner must call
/// `free`.
struct HashIndex {
    /// An element's index plus 1; 0 for an empty cell.
    private var cells: UnsafeMutablePointer<UInt32>
    private var mask: Int
    private var count = 0

    init() {
        mask = 63
        cells = .allocate(capacity: 64)
        cells.initialize(repeating: 0, count: 64)
    }

    /// Returns the index of the element with this hash that satisfies `isWanted`.
    @inline(__always)
    func find(_ hash: UInt64, where isWanted: (Int) -> Bool) -> Int? {
        var cell = Int(truncatingIfNeeded: hash) & mask
        while true {
            let index = Int(cells[cell]) - 1
            if index < 0 { return nil }
            if isWanted(index) { return index }
            cell = (cell + 1) & mask
        }
    }

    /// - Parameter hashes: returns the hash of an existing element, for rehashing.
    mutating func insert(_ index: Int, _ hash: UInt64, hashes: (Int) -> UInt64) {
        if 2 * (count + 1) > mask {
            let old = count
            cells.deallocate()
            mask = 2 * mask + 1
            cells = .allocate(capacity: mask + 1)
            cells.initialize(repeating: 0, count: mask + 1)
            count = 0
            for index in 0..<old { put(index, hashes(index)) }
        }
        put(index, hash)
    }

    private mutating func put(_ index: Int, _ hash: UInt64) {
        var cell = Int(truncatingIfNeeded: hash) & mask
        while cells[cell] != 0 { cell = (cell + 1) & mask }
        cells[cell] = UInt32(truncatingIfNeeded: index + 1)
        count += 1
    }

    func free() { cells.deallocate() }
}

/// A fast hash for keys that contracts control. The seed differs in each process, so they can't force collisions.
struct SeededHash {
    private let seed: (UInt64, UInt64)

    init() {
        // The standard library's hasher is seeded per process.
        func part(_ number: Int) -> UInt64 {
            var hasher = Hasher()
            hasher.combine(number)
            return UInt64(bitPattern: Int64(hasher.finalize()))
        }
        seed = (part(1), part(2))
    }

    @inline(__always)
    func callAsFunction(_ number: UInt256, _ other: Int = 0) -> UInt64 {
        let limbs = number.limbs
        let low = mix(limbs.0 ^ seed.0, limbs.1 ^ seed.1)
        let high = mix(limbs.2 ^ seed.1 &+ UInt64(truncatingIfNeeded: other), limbs.3 ^ seed.0)
        return mix(low ^ seed.0, high ^ seed.1)
    }

    @inline(__always)
    private func mix(_ a: UInt64, _ b: UInt64) -> UInt64 {
        let product = a.multipliedFullWidth(by: b)
        return product.high ^ product.low
    }
}
