import StarlingBlocks
import StarlingEthWire
import StarlingPrimitives
package import StarlingStorage
import StarlingSync

/// Responds to `eth` requests from a stored chain as another client would.
package struct ClientServer: Sendable {
    package let profile: ClientProfile
    let chain: ChainStore
    /// The oldest block whose body and receipts it hasn't pruned.
    package var earliest: UInt64 = 0
    /// Its head, if it has stopped following the chain.
    package var staleHead: UInt64?
    /// Blocks within its announced range whose bodies and receipts it lacks.
    package var holes: Set<UInt64> = []
    /// The minimum size at which a body or receipt is counted, so that small simulated blocks reach the size limit.
    package var minItemBytes: Int = 0

    package init(_ profile: ClientProfile, chain: ChainStore) {
        self.profile = profile
        self.chain = chain
    }

    /// Whether it serves the state of recent blocks.
    package var servesState: Bool { profile.snap == .served && staleHead == nil }

    /// Returns nil unless the message requests data of the chain.
    func response(to message: EthMessage, version: EthVersion) -> EthMessage? {
        switch message {
        case .getBlockHeaders(let id, var request):
            request.limit = min(request.limit, UInt64(profile.maxHeaders))
            let headers = (try? ChainServer(chain).headers(request).decoded()) ?? []
            return .blockHeaders(requestID: id, EncodedList(headers.prefix { $0.number <= staleHead ?? .max }))
        case .getBlockBodies(let id, let hashes): return .blockBodies(requestID: id, bodies(hashes))
        case .getReceipts(let id, let hashes, let skipping):
            return .receipts(requestID: id, receipts(hashes, skipping: Int(clamping: skipping), version))
        default: return ChainServer(chain).answer(to: message, version: version)
        }
    }

    private func has(_ hash: Hash32) -> Bool {
        guard let number = try? chain.number(of: hash) else { return false }
        return number >= earliest && number <= staleHead ?? .max && !holes.contains(number)
    }

    private func bodies(_ hashes: [Hash32]) -> EncodedList<BlockBody> {
        var items: [ArraySlice<UInt8>] = []
        var bytes = 0
        for hash in hashes.prefix(profile.maxBodies) where bytes < profile.maxResponseBytes {
            if has(hash), let body = try? ChainServer(chain).bodies([hash]).items().first {
                bytes += max(body.count, minItemBytes)
                if bytes < EthLimits.maxMessageBytes - 32 { items.append(body) }
            } else if profile.missingBlock == .emptyList {
                items.append([0xc0])
            } else if profile.missingBlock == .endsResponse {
                break
            }
        }
        return EncodedList(encoded: items)
    }

    private func receipts(_ hashes: [Hash32], skipping: Int, _ version: EthVersion) -> EncodedReceipts {
        let cuts = profile.cutsReceipts && version.hasPartialReceipts
        var lists: [[Receipt]] = []
        var bytes = 0
        for (index, hash) in hashes.prefix(profile.maxReceipts).enumerated() where bytes <= profile.maxResponseBytes {
            guard has(hash), let all = try? chain.receipts(hash) else {
                // Besu omits blocks only before eth/70.
                if profile.missingBlock == .endsResponse || cuts { break }
                if profile.missingBlock == .emptyList { lists.append([]) }
                continue
            }
            let fitting = all.dropFirst(index == 0 ? skipping : 0).prefix { receipt in
                bytes += max(EncodedReceipts([[receipt]], form: version.receiptForm).payload.count, minItemBytes)
                return !cuts || bytes <= profile.maxResponseBytes
            }
            lists.append(Array(fitting))
        }
        var receipts = EncodedReceipts(lists, form: version.receiptForm)
        receipts.isLastIncomplete = cuts && bytes > profile.maxResponseBytes
        return receipts
    }
}
