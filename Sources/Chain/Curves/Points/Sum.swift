extension Point {
    /// Multi-scalar multiplication. Each scalar is given as limbs, and must be below the order.
    static func sum(of points: [AffinePoint<C>], times numbers: [[UInt64]]) -> Self {
        let parts = numbers.map(C.split)
        // Pippenger's buckets only pay off with many points.
        if parts.reduce(0, { $0 + $1.count }) < 200 { return interleaved(points, parts) }
        var images: [AffinePoint<C>] = []
        var magnitudes: [UInt128] = []
        for (point, parts) in zip(points, parts) {
            for (image, part) in zip(C.images(of: point), parts) where part.magnitude > 0 && !image.isInfinity {
                images.append(part.isNegative ? -image : image)
                magnitudes.append(part.magnitude)
            }
        }
        return buckets(images, magnitudes)
    }

    /// Straus' method: one chain of doublings for all points, and additions of odd multiples up to 15.
    @inline(never)
    private static func interleaved(_ points: [AffinePoint<C>], _ parts: [[SignedPart]]) -> Self {
        var multiples: [Self] = []
        for point in points {
            let first = Self(point), twice = first.doubled
            multiples.append(first)
            for _ in 1..<8 { multiples.append(multiples[multiples.count - 1] + twice) }
        }
        let table = affine(multiples).map(C.images)
        var terms: [(point: Int, image: Int, isNegative: Bool, digits: [Int8])] = []
        for (i, parts) in parts.enumerated() {
            for (image, part) in parts.enumerated() where part.magnitude > 0 {
                terms.append((8 * i, image, part.isNegative, Limbs.signedDigits(part.magnitude, width: 5)))
            }
        }
        var result = Self.zero
        for i in (0..<(terms.map(\.digits.count).max() ?? 0)).reversed() {
            result = result.doubled
            for term in terms where i < term.digits.count && term.digits[i] != 0 {
                let digit = term.digits[i], multiple = table[term.point + Int(digit.magnitude) / 2][term.image]
                result = result + ((digit < 0) != term.isNegative ? -multiple : multiple)
            }
        }
        return result
    }

    /// Pippenger's method: for each window of the numbers, points with the same digit are added first.
    @inline(never)
    private static func buckets(_ points: [AffinePoint<C>], _ numbers: [UInt128]) -> Self {
        let bits = 128 - (numbers.max() ?? 0).leadingZeroBitCount
        /// Estimates the cost of a window width in additions. Summing a bucket counts as three.
        func additions(_ width: Int) -> Int { (bits / width + 1) * (points.count + 3 << (width - 1)) }
        let width = (4...14).min { additions($0) < additions($1) } ?? 4
        let windows = numbers.map { signedWindows($0, width, count: bits / width + 1) }
        var result = Self.zero
        for window in (0...bits / width).reversed() {
            for _ in 0..<width { result = result.doubled }
            var buckets = Array(repeating: Self.zero, count: 1 << (width - 1) + 1)
            for (point, digits) in zip(points, windows) where digits[window] != 0 {
                let bucket = Int(digits[window].magnitude)
                buckets[bucket] = buckets[bucket] + (digits[window] < 0 ? -point : point)
            }
            // Bucket d is part of d running sums, which multiplies it by d.
            var running = Self.zero, sum = Self.zero
            for bucket in buckets.dropFirst().reversed() {
                running += bucket
                sum += running
            }
            result += sum
        }
        return result
    }

    /// Returns signed digits of `width` bits, between -2^(width-1) and 2^(width-1), least significant first.
    private static func signedWindows(_ number: UInt128, _ width: Int, count: Int) -> [Int16] {
        var rest = number, carry = 0
        return (0..<count).map { _ in
            let digit = Int(truncatingIfNeeded: rest) & (1 << width - 1) + carry
            rest >>= UInt128(width)
            carry = digit > 1 << (width - 1) ? 1 : 0
            return Int16(digit - carry << width)
        }
    }
}
