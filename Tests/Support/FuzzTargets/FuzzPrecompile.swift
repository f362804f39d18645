import StarlingBlocks
package import StarlingEVM
import StarlingPrimitives

/// Calls any precompile of any fork with arbitrary bytes, and checks the result against the properties of that precompile.
package func fuzzPrecompile(_ bytes: [UInt8]) throws(BrokenProperty) {
    try PrecompileCall(bytes)?.check()
}

/// A call that has been executed: the first byte selects the fork, the second the precompile, and the rest is the input.
package struct PrecompileCall {
    package let contract: Precompile
    let input: [UInt8]
    /// Nil if the precompile rejects the input.
    package let output: [UInt8]?

    /// Bounds the time of a call, as a transaction's gas limit does.
    private static let gasLimit: UInt64 = 1_000_000

    /// Returns nil if the call costs more than the gas limit.
    package init?(_ bytes: [UInt8]) {
        var reader = FuzzInput(bytes)
        let fork = Fork.allCases[reader.choice(Fork.allCases.count)]
        let addresses = Precompile.addresses(at: fork)
        guard let contract = Precompile.at(addresses[reader.choice(addresses.count)], fork) else { return nil }
        let input = Array(reader.rest)
        guard let gas = input.withUnsafeBytes(contract.gas), gas <= Self.gasLimit else { return nil }
        self.contract = contract
        self.input = input
        output = input.withUnsafeBytes(contract.run)
    }

    func check() throws(BrokenProperty) {
        // In the EVM, the input is a slice of memory at any alignment, with other data around it.
        let memory: [UInt8] = [0xff] + input + [UInt8](repeating: 0xff, count: 64)
        let fromSlice = memory[1..<1 + input.count].withUnsafeBytes(contract.run)
        try expect(fromSlice == output, "the result depends on the memory around the input")

        switch contract.name {
        case "ECREC": try checkRecovery()
        case "SHA256": try checkHash(padding: 0)
        case "RIPEMD160": try checkHash(padding: 12)
        case "ID": try expect(output == input, "the output differs from the input")
        case "MODEXP": try checkModExp()
        case "BLAKE2F": try checkBlake2()
        case "P256VERIFY": try checkP256()
        case "BN254_ADD": try checkAddition(.bn254, of: padded(0, 128))
        case "BN254_MUL": try checkMultiplication(.bn254, of: padded(0, 96))
        case "BN254_PAIRING": try checkBN254Pairing()
        case "KZG_POINT_EVALUATION": try checkPointEvaluation()
        case "BLS12_G1ADD": try checkAddition(.blsG1, of: input)
        case "BLS12_G2ADD": try checkAddition(.blsG2, of: input)
        case "BLS12_G1MSM": try checkMultiplication(.blsG1, of: input)
        case "BLS12_G2MSM": try checkMultiplication(.blsG2, of: input)
        case "BLS12_PAIRING_CHECK": try checkBLSPairing()
        case "BLS12_MAP_FP_TO_G1": try checkMap(to: .blsG1)
        case "BLS12_MAP_FP2_TO_G2": try checkMap(to: .blsG2)
        default: try expect(false, "the fuzz target has no properties for this precompile")
        }
    }

    func expect(_ holds: Bool, _ failure: String) throws(BrokenProperty) {
        try require(holds, "\(contract.name): \(failure)")
    }

    /// Calls the same precompile with another input.
    func run(_ other: [UInt8]) -> [UInt8]? { other.withUnsafeBytes(contract.run) }

    /// A range of the input, continued with zeros.
    private func padded(_ offset: Int, _ count: Int) -> [UInt8] {
        let present = Array(input.dropFirst(offset).prefix(count))
        return present + [UInt8](repeating: 0, count: count - present.count)
    }

    private func number(_ offset: Int, count: Int = 32) -> UInt256 {
        padded(offset, count).reduce(UInt256.zero) { $0 << 8 | UInt256(UInt64($1)) }
    }

    private func checkHash(padding: Int) throws(BrokenProperty) {
        let isPadded = output?.prefix(padding).allSatisfy { $0 == 0 } ?? false
        try expect(output?.count == 32 && isPadded, "the digest isn't padded to 32 bytes")
        try expect(run(input + [0]) != output, "a trailing zero doesn't change the digest")
    }

    /// The signatures (v, r, s) and (the other v, r, -s) have the same signer.
    private func checkRecovery() throws(BrokenProperty) {
        try expect(run(padded(0, 128)) == output, "padding changes the result")
        guard output != [] else { return }
        let (v, s) = (number(32), number(96))
        try expect(output?.count == 32 && (v == 27 || v == 28), "the output or the accepted v is malformed")
        let order = UInt256(limbs: (0xbfd2_5e8c_d036_4141, 0xbaae_dce6_af48_a03b, .max - 1, .max))
        let twin = Seeds.joined([
            padded(0, 32), (55 &- v).bigEndian.bytes, padded(64, 32), (order &- s).bigEndian.bytes,
        ])
        try expect(run(twin) == output, "the signature with -s has another signer")
    }

    /// The signatures (r, s) and (r, -s) are both valid or both invalid.
    private func checkP256() throws(BrokenProperty) {
        guard input.count == 160 else { return try expect(output == [], "a wrong length has an output") }
        try expect(output == [] || output == UInt256.one.bigEndian.bytes, "the output is neither empty nor 1")
        let order = UInt256(limbs: (0xf3b9_cac2_fc63_2551, 0xbce6_faad_a717_9e84, .max, 0xffff_ffff_0000_0000))
        let twin = Seeds.joined([padded(0, 64), (order &- number(64)).bigEndian.bytes, padded(96, 64)])
        try expect(run(twin) == output, "the signature with -s has another result")
    }

    /// The result is reduced. With a base and a modulus of up to 256 bits, it equals that of square-and-multiply.
    private func checkModExp() throws(BrokenProperty) {
        // EIP-7823 rejects longer operands; earlier forks accept them.
        let lengths = [0, 32, 64].map { number($0) }.filter { $0 <= 1_024 }.map { Int($0.limbs.0) }
        guard lengths.count == 3 else { return }
        let exponent = padded(96 + lengths[0], lengths[1])
        let modulusOffset = 96 + lengths[0] + lengths[1]
        let modulusBytes = padded(modulusOffset, lengths[2])
        guard let output, output.count == modulusBytes.count else {
            return try expect(false, "the output isn't as long as the modulus")
        }
        guard modulusBytes.contains(where: { $0 != 0 }) else {
            return try expect(output == modulusBytes, "the result modulo zero isn't zero")
        }
        try expect(output.lexicographicallyPrecedes(modulusBytes), "the result isn't below the modulus")
        guard lengths[0] <= 32, lengths[2] <= 32 else { return }
        let (base, modulus) = (number(96, count: lengths[0]), number(modulusOffset, count: lengths[2]))
        var power = UInt256.one.remainder(by: modulus)
        for byte in exponent {
            for bit in (0..<8).reversed() {
                power = power.multiplied(by: power, modulo: modulus)
                if byte >> bit & 1 == 1 { power = power.multiplied(by: base, modulo: modulus) }
            }
        }
        try expect(power.bigEndian.bytes.suffix(output.count) == output[...], "the result isn't \(power)")
    }

    /// The message block affects the result exactly if there is at least one round.
    private func checkBlake2() throws(BrokenProperty) {
        let isValid = input.count == 213 && input[212] <= 1
        try expect(output?.count == (isValid ? 64 : nil), "the length or the final flag is misjudged")
        guard isValid else { return }
        var changed = input
        changed[68 + Int(input[4] % 128)] ^= 1
        try expect((run(changed) == output) == number(0, count: 4).isZero, "the message has the wrong effect")
    }

    /// A valid proof has the fixed output, and proves no second value.
    private func checkPointEvaluation() throws(BrokenProperty) {
        guard let output else { return }
        let constants = UInt256(4_096).bigEndian.bytes + PrecompileGroup.blsG1.order.bigEndian.bytes
        try expect(input.count == 192 && output == constants, "the input or the output is malformed")
        let hash = BlobSidecar.versionedHash(of: input[96..<144])
        try expect(hash.bytes == padded(0, 32), "a wrong versioned hash is accepted")
        var changed = input
        changed[95] ^= 1
        try expect(run(changed) == nil, "one proof is accepted for two values")
    }
}
