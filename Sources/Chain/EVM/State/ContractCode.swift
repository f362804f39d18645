import EthCrypto
package import Primitives

/// A contract's bytecode with its jump destination analysis. Cache it across transactions.
package final class ContractCode: Sendable {
    package let hash: Hash32
    /// Initialized once, and freed with this object.
    nonisolated(unsafe) let memory: CodeMemory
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

    deinit { memory.free() }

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
    let jumpDestinations: UnsafePointer<UInt64>

    /// - Parameter start: a buffer returned by `copy`.
    init(_ start: UnsafePointer<UInt8>, _ count: Int) {
        self.start = start
        self.count = count
        jumpDestinations = Self.findJumpDestinations(start, count)
    }

    func free() {
        start.deallocate()
        jumpDestinations.deallocate()
    }

    var bytes: UnsafeBufferPointer<UInt8> { UnsafeBufferPointer(start: start, count: count) }

    @inline(__always)
    func isJumpDestination(_ offset: UInt256) -> Bool {
        let limbs = offset.limbs
        guard limbs.1 | limbs.2 | limbs.3 == 0, limbs.0 < UInt64(count) else { return false }
        return jumpDestinations[Int(limbs.0 >> 6)] >> (limbs.0 & 63) & 1 != 0
    }

    static func copy(_ bytes: UnsafeRawBufferPointer) -> UnsafePointer<UInt8> {
        let copy = UnsafeMutablePointer<UInt8>.allocate(capacity: bytes.count + 33)
        UnsafeMutableRawPointer(copy).copyMemory(from: bytes)
        (copy + bytes.count).initialize(repeating: 0, count: 33)
        return UnsafePointer(copy)
    }

    private static func findJumpDestinations(_ code: UnsafePointer<UInt8>, _ count: Int) -> UnsafePointer<UInt64> {
        let words = count / 64 + 1
        let bits = UnsafeMutablePointer<UInt64>.allocate(capacity: words)
        bits.initialize(repeating: 0, count: words)
        var offset = 0
        while offset < count {
            let instruction = code[offset]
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
