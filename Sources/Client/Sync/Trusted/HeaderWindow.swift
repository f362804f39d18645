import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire

/// The sliding window of headers that are in flight, or received and not yet stored: contiguous ranges (parts), the
/// highest first. They arrive from several peers in any order, and are linked from the top.
///
///     missing -- choose --> requested -- respond --> received -- advance --> removed
///     requested -- timeout, or the peer has left --> missing      received -- invalid headers --> missing
struct HeaderWindow: Sendable {
    enum State: Sendable {
        case missing
        case requested(id: UInt64)
        case received(EncodedList<Header>, from: Peer, isByHash: Bool)
    }

    struct Part: Sendable {
        /// The highest number; `.max` for the trusted block, whose number isn't known before its header has arrived.
        let top: UInt64
        let count: UInt64
        var state: State
    }

    /// A request for headers from `top` downwards.
    struct Request: Sendable {
        let window: UInt64
        let top: UInt64
        /// Whether it names the hash of the first header, so that a wrong response can be proved wrong.
        let isByHash: Bool
    }

    /// The maximum number of parts. With 512 headers each they take about 14 MB.
    static let maxParts = 48
    /// A peer with this many received parts in the window gets no new ones.
    private static let maxPartsPerPeer = 16
    /// The maximum average size of headers that wait for their verification, in bytes. Headers of Clique and QBFT list their signers.
    static let maxHeaderBytes = 4_096

    private(set) var parts: [Part] = []
    /// The highest number below all parts.
    private var next: UInt64 = 0
    /// The lowest number to request.
    private var floor: UInt64 = 1

    /// Tells its responses from those for other windows, which may be on other branches; 0 before the first request.
    var id: UInt64 = 0

    /// An empty window.
    init() {}

    /// A window for the trusted block itself.
    static let target: HeaderWindow = {
        var window = HeaderWindow()
        window.parts = [Part(top: .max, count: 1, state: .missing)]
        return window
    }()

    /// A window for the headers from `top` down to `floor`.
    init(from top: UInt64, downTo floor: UInt64) {
        next = top
        self.floor = floor
    }

    /// The highest number; nil if nothing is left to request or to store.
    var top: UInt64? { isEmpty ? nil : parts.first?.top ?? next }

    /// Whether this is the window for a trusted block itself.
    var isTarget: Bool { parts.first?.top == .max }

    /// Whether nothing is left to request or to store.
    var isEmpty: Bool { parts.isEmpty && next < floor }

    /// The first part, which holds the next headers to store; nil until it has arrived.
    var ready: (EncodedList<Header>, from: Peer, isByHash: Bool)? {
        if case .received(let headers, let peer, let isByHash)? = parts.first?.state {
            (headers, peer, isByHash)
        } else {
            nil
        }
    }

    /// Large headers are only accepted by hash, because those are verified at once.
    static func areLarge(_ headers: EncodedList<Header>) -> Bool {
        headers.payload.count > headers.count * maxHeaderBytes
    }

    /// Chooses headers to request from a peer.
    ///
    /// - Parameter isFirstOnly: whether only the first part may be chosen, which is requested by its hash.
    /// - Returns: the index of a part; nil if there is nothing to request.
    mutating func choose(for offer: DownloadOffer, isFirstOnly: Bool) -> Int? {
        let limit = offer.size
        let latest = offer.latest
        let index = parts.indices.first { index in
            switch parts[index].state {
            case .missing: guard offer.isFor(nil) else { return false }
            case .requested(let holder): guard offer.isFor(holder) else { return false }
            case .received: return false
            }
            return index == 0 || !isFirstOnly && latest.map { parts[index].top <= $0 } ?? true
        }
        if let index {
            split(index, at: UInt64(limit))
            return index
        }
        guard offer.isFor(nil), next >= floor, parts.count < Self.maxParts, parts.isEmpty || !isFirstOnly,
            latest.map({ next <= $0 }) ?? true || parts.isEmpty, count(of: offer.peer) < Self.maxPartsPerPeer
        else { return nil }
        let count = min(UInt64(limit), next - floor + 1)
        parts.append(Part(top: next, count: count, state: .missing))
        next -= count
        return parts.count - 1
    }

    mutating func setRequested(_ index: Int, id: UInt64) { parts[index].state = .requested(id: id) }

    /// Fills the parts that a response covers and that no other peer has delivered yet.
    ///
    /// - Parameter isFirstOnly: whether only a response for the first part may be used, and only for that part.
    mutating func respond(_ headers: EncodedList<Header>, to request: Request, from peer: Peer, isFirstOnly: Bool) {
        guard request.window == id else { return }
        let items = headers.items()
        var index = 0
        while index < (isFirstOnly ? min(1, parts.count) : parts.count) {
            defer { index += 1 }
            let part = parts[index]
            if case .received = part.state { continue }
            guard part.top <= request.top, request.top - part.top < items.count else { continue }
            let covered = items.dropFirst(Int(request.top - part.top)).prefix(Int(clamping: part.count))
            split(index, at: UInt64(covered.count))
            let list = covered.count == items.count ? headers : EncodedList<Header>(encoded: covered)
            parts[index].state = .received(list, from: peer, isByHash: request.isByHash && part.top == request.top)
        }
    }

    /// Opens the parts of a request to other peers.
    mutating func release(_ id: UInt64) {
        for index in parts.indices {
            if case .requested(id) = parts[index].state { parts[index].state = .missing }
        }
    }

    /// Gives a pending request the missing parts that it covers.
    mutating func claim(_ request: Request, count: Int, by holder: UInt64) {
        for index in parts.indices where request.window == id && parts[index].top <= request.top {
            guard case .missing = parts[index].state, request.top - parts[index].top < count else { continue }
            parts[index].state = .requested(id: holder)
        }
    }

    /// Removes headers from the first part that are stored now. The rest of the part is missing again.
    mutating func advance(by count: Int) {
        guard let first = parts.first, count > 0 else { return }
        let rest = first.count - min(first.count, UInt64(count))
        if rest > 0 {
            parts[0] = Part(top: first.top - UInt64(count), count: rest, state: .missing)
        } else {
            parts.removeFirst()
        }
    }

    /// Drops the parts received from a peer.
    mutating func drop(from peer: Peer) {
        for index in parts.indices {
            if case .received(_, peer, _) = parts[index].state { parts[index].state = .missing }
        }
    }

    private func count(of peer: Peer) -> Int {
        parts.count { if case .received(_, peer, _) = $0.state { true } else { false } }
    }

    /// Splits a part into one of `count` headers and the rest.
    private mutating func split(_ index: Int, at count: UInt64) {
        let part = parts[index]
        guard count > 0, count < part.count else { return }
        parts[index] = Part(top: part.top, count: count, state: part.state)
        parts.insert(Part(top: part.top - count, count: part.count - count, state: part.state), at: index + 1)
    }
}
