import StarlingPrimitives

extension Interpreter {
    /// Expands the frame's memory to cover a range, and charges for the expansion (Yellow Paper, equations 326 to 329).
    ///
    /// - Returns: the range in `SharedMemory`.
    func expand(_ frame: FramePointer, _ offset: UInt256, _ size: UInt256) throws(Stop) -> MemoryRange {
        guard !size.isZero else { return MemoryRange() }
        guard let end = offset.adding(size)?.uint64, end <= UInt64(SharedMemory.limit) else {
            throw .halted(.outOfGas)
        }
        if end > frame.pointee.registers.memorySize { try grow(frame, to: (end + 31) & ~31) }
        return MemoryRange(start: frame.pointee.memoryStart + Int(offset.limbs.0), count: Int(size.limbs.0))
    }

    private func grow(_ frame: FramePointer, to size: UInt64) throws(Stop) {
        let before = frame.pointee.registers.memorySize
        try frame.charge(cost(of: size) - cost(of: before))
        let start = frame.pointee.memoryStart
        if start + Int(size) > SharedMemory.maxCancellable, isOver != nil { throw .interrupted(.cancelled) }
        guard memory.reserve(start + Int(size), used: start + Int(before)) else { throw .halted(.outOfGas) }
        refreshPointers(frame)
        (frame.pointee.registers.memory + Int(before)).initializeMemory(
            as: UInt8.self, repeating: 0, count: Int(size - before))
        frame.pointee.registers.memorySize = size
    }

    /// The total gas cost of memory of this size.
    private func cost(of size: UInt64) -> UInt64 {
        let words = size / 32
        return 3 * words + words * words / 512
    }

    /// Rounds a size up to words. Huge sizes are clamped to a count whose gas is still unaffordable.
    func words(_ size: UInt256) -> UInt64 { (min(size.uint64 ?? .max, 1 << 56) + 31) / 32 }
}
