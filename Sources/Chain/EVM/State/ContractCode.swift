import StarlingEthCrypto
package import StarlingPrimitives
import Synchronization

/// A contract's bytecode with its jump destination analysis, which is made at the first jump. Cache it across transactions.
package final class ContractCode: Sendable {
    package let hash: Hash32
    /// Initialized once, and freed with this object.
    nonisolated(unsafe) let memory: CodeMemory
    /// The result of `CodeMemory.findJumpDestinations`.
    private nonisolated(unsafe) let analysis: Atomic<UnsafePointer<UInt64>?> = Atomic(nil)
    /// The delegation target, if the code is a delegation indicator (EIP-7702).
    package let delegation: Address?

    /// - Parameter hash: Keccak-256 of the code, if it is known.
    package convenience init(_ bytes: [UInt8], hash: Hash32? = nil) {
        self.init(CodeMemory(bytes.withUnsafeBytes { CodeMemory.copy($0) }, bytes.count), hash)
    }

    /// Copies the bytes.
    convenience init(_ bytes: UnsafeRawBufferPointer, hash: Hash32? = nil) {
        self.init(CodeMemory(CodeMemory.copy(bytes), bytes.count), hash)
    }

    private init(_ memory: CodeMemory, _ hash: Hash32?) {
        self.memory = memory
        self.hash = hash ?? Keccak256.hash(UnsafeRawBufferPointer(memory.bytes))
        let designator: [UInt8] = [0xef, 0x01, 0x00]
        delegation =
            memory.count == 23 && memory.bytes.starts(with: designator) ? Address(memory.bytes[3...]) : nil
    }

    deinit {
        memory.start.deallocate()
        analysis.load(ordering: .acquiring)?.deallocate()
    }

    /// Returns the code with its jump destinations. If several threads analyse it at once, the first result is kept.
    @inline(never)
    func analysed() -> CodeMemory {
        var result = memory
        result.jumpDestinations = analysis.load(ordering: .acquiring)
        if result.jumpDestinations == nil {
            let bits = memory.findJumpDestinations()
            let first = analysis.compareExchange(expected: nil, desired: bits, ordering: .acquiringAndReleasing)
                .original
            if first != nil { bits.deallocate() }
            result.jumpDestinations = first ?? bits
        }
        result.analysedCount = UInt64(memory.count)
        return result
    }

    package static let empty = ContractCode([])

    /// A copy of the code.
    package var bytes: [UInt8] { Array(memory.bytes) }
    /// The number of bytes.
    package var count: Int { memory.count }
}

/// Bytecode in the layout that the interpreter executes.
struct CodeMemory {
    /// The code, padded with 33 zeros so that the interpreter needs no bounds checks: 32 for a trailing PUSH32, and one
    /// for STOP.
    let start: UnsafePointer<UInt8>
    let count: Int
    /// A bitmap of the valid jump destinations: JUMPDEST bytes that aren't PUSH data.
    fileprivate var jumpDestinations: UnsafePointer<UInt64>?
    /// The number of bytes that the bitmap covers: none, or all.
    fileprivate var analysedCount: UInt64 = 0

    /// - Parameter start: a buffer returned by `copy`.
    init(_ start: UnsafePointer<UInt8>, _ count: Int) {
        self.start = start
        self.count = count
    }

    var bytes: UnsafeBufferPointer<UInt8> { UnsafeBufferPointer(start: start, count: count) }

    /// Always false before `ContractCode.analysed()`.
    @inline(__always)
    func isJumpDestination(_ offset: UInt256) -> Bool {
        let limbs = offset.limbs
        guard limbs.1 | limbs.2 | limbs.3 == 0, limbs.0 < analysedCount else { return false }
        return jumpDestinations.unsafelyUnwrapped[Int(limbs.0 >> 6)] >> (limbs.0 & 63) & 1 != 0
    }

    static func copy(_ bytes: UnsafeRawBufferPointer) -> UnsafePointer<UInt8> {
        let copy = UnsafeMutablePointer<UInt8>.allocate(capacity: bytes.count + 33)
        UnsafeMutableRawPointer(copy).copyMemory(from: bytes)
        (copy + bytes.count).initialize(repeating: 0, count: 33)
        return UnsafePointer(copy)
    }

    fileprivate func findJumpDestinations() -> UnsafePointer<UInt64> {
        let words = count / 64 + 1
        let bits = UnsafeMutablePointer<UInt64>.allocate(capacity: words)
        bits.initialize(repeating: 0, count: words)
        var offset = 0
        while offset < count {
            let instruction = start[offset]
            if instruction == 0x5b { bits[offset >> 6] |= 1 << UInt64(offset & 63) }
            offset += 0x60...0x7f ~= instruction ? Int(instruction) - 0x5e : 1
        }
        return UnsafePointer(bits)
    }
}

extension UnsafeMutableRawPointer {
    /// Copies a buffer, which may be empty, to this address.
    func copyMemory(from bytes: UnsafeRawBufferPointer) {
        if let start = bytes.baseAddress { copyMemory(from: start, byteCount: bytes.count) }
    }
}
