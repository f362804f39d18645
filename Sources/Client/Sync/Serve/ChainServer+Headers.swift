package import StarlingBlocks
package import StarlingEthWire
package import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

extension ChainServer {
    /// The maximum number of steps outside the canonical chain for one response (go-ethereum's `maxNonCanonical`).
    private static let maxBranchSteps = 100
    /// Up to this many headers are looked up one by one, which is faster than starting two scans.
    private static let maxLookups = 2

    /// Returns the requested headers that this node has.
    ///
    /// A request by number returns canonical blocks. A request by hash returns that block, canonical or not, followed
    /// in reverse by its ancestors, and forwards by further blocks only if it is canonical. An overflow of the numbers
    /// ends the response, even where go-ethereum without `skip` continues with block 0.
    package func headers(
        _ request: HeadersRequest, maxBytes: Int = EthLimits.softResponseBytes
    ) throws(StorageError) -> EncodedList<Header> {
        let count = Int(clamping: min(request.limit, UInt64(EthLimits.maxHeaders)))
        var response = ResponseBuilder(maxCount: count, maxBytes: maxBytes)
        let (step, overflow) = request.skip.addingReportingOverflow(1)
        switch request.start {
        case .number(let number):
            try appendCanonical(from: number, step: overflow ? nil : step, request.isReverse, &response)
        case .hash(let hash):
            guard let number = try chain.number(of: hash) else { break }
            if request.isReverse {
                try appendAncestors(of: hash, number, step: overflow ? nil : step, &response)
            } else if try chain.canonicalHash(number) == hash {
                try appendCanonical(from: number, step: overflow ? nil : step, false, &response)
            } else if let header = try encodedHeader(of: BlockID(number: number, hash: hash)), response.wantsMore {
                _ = response.append(header)
            }
        }
        return EncodedList(payload: response.payload, count: response.count)
    }

    /// Appends canonical headers `step` numbers apart; only the first one if `step` is nil.
    private func appendCanonical(
        from start: UInt64, step: UInt64?, _ isReverse: Bool, _ response: inout ResponseBuilder
    ) throws(StorageError) {
        if step == 1, !isReverse, response.wantsMore, response.remainingCount > Self.maxLookups {
            return try chain.visitCanonicalHeaders(from: start, limit: response.remainingCount) { _, encoded in
                (stripped(header: encoded).map { response.append($0) } ?? response.append(encoded))
                    && response.wantsMore
            }
        }
        var number = start
        while response.wantsMore {
            guard let hash = try chain.canonicalHash(number),
                let header = try encodedHeader(of: BlockID(number: number, hash: hash)),
                response.append(header), let step
            else { return }
            let next = isReverse ? number.subtractingReportingOverflow(step) : number.addingReportingOverflow(step)
            guard !next.overflow else { return }
            number = next.partialValue
        }
    }

    /// Appends a block and its ancestors `step` numbers apart; only the block if `step` is nil.
    private func appendAncestors(
        of start: Hash32, _ startNumber: UInt64, step: UInt64?, _ response: inout ResponseBuilder
    ) throws(StorageError) {
        var hash = start
        var number = startNumber
        var branchSteps = Self.maxBranchSteps
        while response.wantsMore {
            guard let header = try encodedHeader(of: BlockID(number: number, hash: hash)), response.append(header),
                let step, step <= number,
                let ancestor = try ancestor(of: hash, number, distance: step, &branchSteps)
            else { return }
            hash = ancestor
            number -= step
        }
    }

    /// The hash of the ancestor `distance` blocks below a block, at most `number`: along the parents down to the
    /// canonical chain, then directly.
    private func ancestor(
        of block: Hash32, _ blockNumber: UInt64, distance: UInt64, _ branchSteps: inout Int
    ) throws(StorageError) -> Hash32? {
        if distance == 1 { return try chain.header(block)?.parentHash }
        var hash = block
        var number = blockNumber
        let target = blockNumber - distance
        while number > target {
            if try chain.canonicalHash(number) == hash { return try chain.canonicalHash(target) }
            guard branchSteps > 0, let header = try chain.header(hash) else { return nil }
            branchSteps -= 1
            hash = header.parentHash
            number -= 1
        }
        return hash
    }
}
