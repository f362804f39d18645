import StarlingEVM
import StarlingPrimitives

/// The properties of the BN254 and BLS12-381 precompiles that hold for arbitrary bytes.
extension PrecompileCall {
    /// Addition accepts two points exactly if it accepts each alone. It commutes, and its result is on the curve.
    func checkAddition(_ group: PrecompileGroup, of operands: [UInt8]) throws(BrokenProperty) {
        guard let points = Self.split(operands, group.generator.count), points.count == 2 else {
            return try expect(output == nil, "a wrong length is accepted")
        }
        let areValid = points.allSatisfy { run($0 + group.infinity) == $0 }
        try expect((output != nil) == areValid, "the points are validated differently alone")
        try expect(run(points[1] + points[0]) == output, "addition doesn't commute")
        guard let output else { return }
        try expect(run(group.infinity + output) == output, "the sum isn't on the curve")
    }

    /// A multi-scalar multiplication is the sum of its terms, and its result is in the subgroup.
    func checkMultiplication(_ group: PrecompileGroup, of operands: [UInt8]) throws(BrokenProperty) {
        guard let terms = Self.split(operands, group.generator.count + 32), !terms.isEmpty,
            terms.allSatisfy({ group.contains(Array($0.dropLast(32))) })
        else { return try expect(output == nil, "a wrong length or a point outside the subgroup is accepted") }
        var sum = group.infinity
        for term in terms {
            let scalar = UInt256(bigEndian: term.suffix(32)) ?? .zero
            let product = try group.multiply(Array(term.dropLast(32)), by: scalar.remainder(by: group.order))
            sum = try group.add(sum, product)
        }
        try expect(output == sum, "the result isn't the sum of the terms")
        try expect(group.contains(sum), "the result is outside the subgroup")
    }

    func checkBN254Pairing() throws(BrokenProperty) {
        // A G2 point that is paired with infinity gets the explicit subgroup check.
        try checkPairing(.bn254, acceptsEmpty: true) { run(PrecompileGroup.bn254.infinity + $0) != nil }
    }

    func checkBLSPairing() throws(BrokenProperty) {
        try checkPairing(.blsG1, acceptsEmpty: false, isInG2: PrecompileGroup.blsG2.contains)
    }

    /// The subgroup check in the Miller loop agrees with the explicit one, and the order of the pairs doesn't matter.
    private func checkPairing(
        _ g1: PrecompileGroup, acceptsEmpty: Bool, isInG2: ([UInt8]) -> Bool
    ) throws(BrokenProperty) {
        let size = g1.generator.count
        guard let pairs = Self.split(input, 3 * size), acceptsEmpty || !pairs.isEmpty,
            pairs.allSatisfy({ g1.contains(Array($0.prefix(size))) && isInG2(Array($0.dropFirst(size))) })
        else { return try expect(output == nil, "a wrong length or a point outside the subgroup is accepted") }
        let (zero, one) = (UInt256.zero.bigEndian.bytes, UInt256.one.bigEndian.bytes)
        try expect(output == zero || output == one, "the result for valid points is neither 0 nor 1")
        try expect(run(Seeds.joined(pairs.reversed())) == output, "the order of the pairs changes the result")
    }

    /// A map accepts exactly the canonical field elements, and its result is in the subgroup.
    func checkMap(to group: PrecompileGroup) throws(BrokenProperty) {
        guard input.count == group.generator.count / 2, let coefficients = Self.split(input, 64),
            coefficients.allSatisfy({ $0.lexicographicallyPrecedes(PrecompileGroup.blsModulus) })
        else { return try expect(output == nil, "a wrong length or a non-canonical element is accepted") }
        try expect(output.map(group.contains) == true, "a field element isn't mapped into the subgroup")
    }

    /// Cuts bytes into parts of one size. Returns nil if there is a remainder.
    private static func split(_ bytes: [UInt8], _ size: Int) -> [[UInt8]]? {
        guard bytes.count % size == 0 else { return nil }
        return stride(from: 0, to: bytes.count, by: size).map { Array(bytes[$0..<$0 + size]) }
    }
}
