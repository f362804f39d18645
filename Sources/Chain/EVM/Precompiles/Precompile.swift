package import Chain
package import Primitives

/// A contract that every node computes by itself, without code in the state.
package struct Precompile: Sendable {
    /// As in EIP-7910.
    package let name: String
    /// The gas for an input; nil if that is more than 64 bits hold.
    package let gas: @Sendable (UnsafeRawBufferPointer) -> UInt64?
    /// The output; nil if the input is invalid, which takes all gas. It is called only if the gas has been paid.
    package let run: @Sendable (UnsafeRawBufferPointer) -> [UInt8]?
    /// Computes the same output as `run` in steps of some milliseconds. Only precompiles have it whose work isn't linear in the size
    /// of their input, or is slow for each byte.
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

    /// The addresses of all precompiled contracts of a fork, which are warm from the beginning (EIP-2929).
    package static func addresses(at fork: Fork) -> [Address] { addresses[Int(fork.rawValue)] }

    /// Called for the few addresses that are so low.
    @inline(never)
    private static func numbered(_ number: Int, _ fork: Fork) -> Precompile? {
        contracts[Int(fork.rawValue) * (lastNumber + 1) + number]
    }

    /// The highest address of a precompiled contract.
    static let lastNumber = 0x100

    /// What each fork has at each address up to the last.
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
    /// The address as a number, if a precompiled contract can be there.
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
