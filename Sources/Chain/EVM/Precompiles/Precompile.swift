package import StarlingBlocks
package import StarlingPrimitives

/// A precompiled contract: implemented natively, without code in the state.
package struct Precompile: Sendable {
    /// As in EIP-7910.
    package let name: String
    /// Returns the gas for an input; nil if it overflows 64 bits.
    package let gas: @Sendable (UnsafeRawBufferPointer) -> UInt64?
    /// Returns the output; nil for invalid input, which consumes all gas. Called only after the gas is paid.
    package let run: @Sendable (UnsafeRawBufferPointer) -> [UInt8]?
    /// Computes the same output as `run` in steps of a few milliseconds. Set only for precompiles whose work is
    /// superlinear in the input size, or slow per byte.
    let runInSteps: SteppedRun?

    /// Polls `isCancelled` between steps, and returns nil once that is true.
    typealias SteppedRun =
        @Sendable (UnsafeRawBufferPointer, _ isCancelled: @escaping () -> Bool) throws(Interruption) -> [UInt8]?

    package init(
        _ name: String, gas: @escaping @Sendable (UnsafeRawBufferPointer) -> UInt64?,
        run: @escaping @Sendable (UnsafeRawBufferPointer) -> [UInt8]?
    ) {
        self.init(name, gas: gas, run: run, inSteps: nil)
    }

    /// - Parameter run: polls its second argument, if there is one, as a `SteppedRun` does.
    init(
        _ name: String, gas: @escaping @Sendable (UnsafeRawBufferPointer) -> UInt64?,
        cancellable run: @escaping @Sendable (UnsafeRawBufferPointer, (() -> Bool)?) -> [UInt8]?
    ) {
        self.init(name, gas: gas, run: { run($0, nil) }, inSteps: { run($0, $1) })
    }

    init(
        _ name: String, gas: @escaping @Sendable (UnsafeRawBufferPointer) -> UInt64?,
        run: @escaping @Sendable (UnsafeRawBufferPointer) -> [UInt8]?, inSteps: SteppedRun?
    ) {
        self.name = name
        self.gas = gas
        self.run = run
        runInSteps = inSteps
    }

    /// The precompiled contract at an address; nil if there is none at this fork.
    @inline(__always)
    package static func at(_ address: Address, _ fork: Fork) -> Precompile? {
        guard let number = address.precompileNumber else { return nil }
        return numbered(number, fork)
    }

    /// Returns the addresses of a fork's precompiles, which are always warm (EIP-2929).
    package static func addresses(at fork: Fork) -> [Address] { addresses[Int(fork.rawValue)] }

    /// The slow path, reached only for addresses up to `lastNumber`.
    @inline(never)
    private static func numbered(_ number: Int, _ fork: Fork) -> Precompile? {
        contracts[Int(fork.rawValue) * (lastNumber + 1) + number]
    }

    /// The highest address of a precompiled contract.
    static let lastNumber = 0x100

    /// The precompiles, indexed by fork and then by address.
    private static let contracts: [Precompile?] = Fork.allCases.flatMap { fork in
        var contracts = [Precompile?](repeating: nil, count: lastNumber + 1)
        for entry in history where entry.since <= fork { contracts[entry.number] = entry.contract }
        return contracts
    }

    private static let addresses: [[Address]] = Fork.allCases.map { fork in
        (0...lastNumber).filter { numbered($0, fork) != nil }.map { number in
            Address(lastBytesOf: UInt256(UInt64(number)).bigEndian)
        }
    }
}

extension Address {
    /// The address as an integer, if it is in the precompile range.
    @inline(__always)
    fileprivate var precompileNumber: Int? {
        withUnsafeBytes { bytes in
            guard bytes.loadUnaligned(fromByteOffset: 0, as: UInt64.self) == 0,
                bytes.loadUnaligned(fromByteOffset: 8, as: UInt64.self) == 0
            else { return nil }
            let number = Int(UInt32(bigEndian: bytes.loadUnaligned(fromByteOffset: 16, as: UInt32.self)))
            return number <= Precompile.lastNumber ? number : nil
        }
    }
}
