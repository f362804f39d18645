import DevP2P

/// Maps each request in flight to the downloader that sent it.
///
/// Each downloader numbers its own requests, so they get new, unique IDs on the wire.
struct RequestLog: Sendable {
    private struct Entry: Sendable {
        let source: Downloads.Source
        let id: UInt64
        let connection: ConnectionID
    }

    /// Far more than can be in flight. Beyond it, the oldest entries, which never got a response, are dropped.
    private static let maxCount = 4_096

    private var entries: [UInt64: Entry] = [:]
    private var lastNumber: UInt64 = 0
    /// Up to this number, requests without an entry may still be answered by an honest peer that is very late.
    private var lastForgotten: UInt64 = 0

    /// Records a downloader's request, and returns its ID on the wire.
    mutating func add(_ id: UInt64, of source: Downloads.Source, to peer: Peer) -> UInt64 {
        lastNumber += 1
        entries[lastNumber] = Entry(source: source, id: id, connection: peer.connection)
        if entries.count > Self.maxCount {
            let first = entries.keys.sorted()[Self.maxCount / 2]
            entries = entries.filter { $0.key >= first }
            lastForgotten = first - 1
        }
        return lastNumber
    }

    /// The downloader that sent a request to a peer, and its own ID for it; nil if the request is unknown or was
    /// answered.
    subscript(number: UInt64, peer: Peer) -> (source: Downloads.Source, id: UInt64)? {
        guard let entry = entries[number], entry.connection == peer.connection else { return nil }
        return (entry.source, entry.id)
    }

    /// Whether a response whose ID isn't in the log is certainly unsolicited.
    func isUnsolicited(_ number: UInt64) -> Bool { number == 0 || number > lastForgotten }

    mutating func remove(_ number: UInt64) { entries[number] = nil }

    mutating func removeAll(of peer: Peer) { entries = entries.filter { $0.value.connection != peer.connection } }
}
