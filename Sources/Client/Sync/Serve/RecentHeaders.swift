import DequeModule
package import StarlingBlocks
package import StarlingEthWire
package import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
package import StarlingStorage

/// An in-memory cache of the newest headers, for serving peers' requests.
///
/// It holds the head and its ancestors without a gap, each identified by its child's parent hash, so it is correct even
/// if the store changed while they were read. It is empty until a peer requests headers. From then on each new head is
/// added, and a head that isn't the child of the previous one clears it.
package struct RecentHeaders: Sendable {
    /// Enough for two full responses.
    static let maxCount = 2 * EthLimits.maxHeaders
    static let maxBytes = 2 << 20

    fileprivate typealias Entry = (hash: Hash32, encoded: [UInt8])

    /// Ascending; the last one is the head.
    private var entries = Deque<Entry>()
    private var numbers: [Hash32: UInt64] = [:]
    private var byteCount = 0
    private var head: BlockID
    /// The hash of the newest block that isn't among the entries.
    private var below: Hash32

    package init(head: BlockID) { (self.head, below) = (head, head.hash) }

    /// Call this with each new head.
    package mutating func follow(_ new: ChainHead) {
        guard new.hash != head.hash else { return }
        guard !entries.isEmpty, new.header.parentHash == head.hash else { return self = RecentHeaders(head: new.id) }
        let encoded = new.header.rlp
        head = new.id
        entries.append((new.hash, encoded))
        numbers[new.hash] = new.number
        byteCount += encoded.count
        trim()
    }

    /// Adds older headers, unless others were added or removed since their `gap`.
    package mutating func add(_ run: Run) {
        guard run.entries.first?.hash == below else { return }
        for entry in run.entries {
            numbers[entry.hash] = head.number - UInt64(entries.count)
            entries.prepend(entry)
            byteCount += entry.encoded.count
        }
        below = run.below
        trim()
    }

    private mutating func trim() {
        while entries.count > Self.maxCount || byteCount > Self.maxBytes, let oldest = entries.popFirst() {
            numbers[oldest.hash] = nil
            byteCount -= oldest.encoded.count
            below = oldest.hash
        }
    }

    /// The response to GetBlockHeaders; nil unless all of its headers are cached.
    package func response(to message: EthMessage) -> Response? {
        guard case .getBlockHeaders(let id, let request) = message, request.limit > 0, request.skip < Self.maxCount
        else { return nil }
        let start: UInt64? =
            switch request.start {
            case .number(let number): number
            case .hash(let hash): numbers[hash]
            }
        guard let start, start <= head.number, head.number - start < entries.count else { return nil }
        let first = entries.count - 1 - Int(head.number - start)
        let count = Int(min(request.limit, UInt64(EthLimits.maxHeaders)))
        let step = (Int(request.skip) + 1) * (request.isReverse ? -1 : 1)
        guard entries.indices.contains(first + (count - 1) * step) else { return nil }
        return Response(id: id, headers: (0..<count).map { entries[first + $0 * step].encoded })
    }

    /// The older headers that still fit into the cache; nil if there are none.
    package var gap: Gap? {
        guard entries.count < Self.maxCount, entries.count <= head.number else { return nil }
        return Gap(
            top: BlockID(number: head.number - UInt64(entries.count), hash: below),
            count: Self.maxCount - entries.count, bytes: Self.maxBytes - byteCount)
    }
}

extension RecentHeaders {
    /// The cached headers for one request.
    package struct Response: Sendable {
        fileprivate let id: UInt64
        fileprivate let headers: [[UInt8]]

        package var byteCount: Int { headers.reduce(0) { $0 + $1.count } }

        /// - Parameter maxBytes: as for `ChainServer.answer`.
        package func message(maxBytes: Int = EthLimits.softResponseBytes) -> EthMessage {
            var response = ResponseBuilder(maxCount: headers.count, maxBytes: maxBytes)
            for header in headers { guard response.wantsMore, response.append(header) else { break } }
            return .blockHeaders(requestID: id, EncodedList(payload: response.payload, count: response.count))
        }
    }

    /// Consecutive headers read from the store, to add to the cache.
    package struct Run: Sendable {
        /// Descending.
        fileprivate var entries: [Entry] = []
        /// The parent of the last one.
        fileprivate var below: Hash32
    }

    /// The range below the cached headers by which the cache can grow.
    package struct Gap: Sendable {
        /// The maximum number of headers that one request loads into the cache: about as much work as a response of
        /// `EthLimits.maxHeaders`.
        private static let maxRun: UInt64 = 256

        fileprivate let top: BlockID
        fileprivate let count: Int
        fileprivate let bytes: Int

        /// Reads headers down to the one with which a request begins; nil if that isn't in the gap. Call it in a job.
        package func read(for message: EthMessage, from server: ChainServer) throws(StorageError) -> Run? {
            guard case .getBlockHeaders(_, let request) = message else { return nil }
            let start: UInt64? =
                switch request.start {
                case .number(let number): number
                case .hash(let hash): try server.chain.number(of: hash)
                }
            guard let start, start <= top.number, top.number - start < count else { return nil }
            var run = Run(below: top.hash)
            var remainingBytes = bytes
            for depth in 0...min(top.number - start, Self.maxRun - 1) {
                let block = BlockID(number: top.number - depth, hash: run.below)
                guard let encoded = try server.encodedHeader(of: block), encoded.count <= remainingBytes else { break }
                var reader = RLPReader(encoded)
                guard var fields = try? reader.readList(), let parent = try? fields.read(Hash32.self) else { break }
                run.entries.append((block.hash, encoded))
                run.below = parent
                remainingBytes -= encoded.count
            }
            return run
        }
    }
}
