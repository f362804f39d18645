import DevP2P

/// Which downloader has sent which request, until the response comes.
///
/// Each downloader numbers its own requests. On the wire they have other numbers, so that no two are equal.
struct RequestLog: Sendable {
    private struct Entry: Sendable {
        let source: Downloads.Source
        let id: UInt64
        let connection: ConnectionID
    }

    /// Many more than can be pending. The oldest ones of more were never answered.
    private static let maxCount = 4_096

    private var entries: [UInt64: Entry] = [:]
    private var lastNumber: UInt64 = 0
    /// Up to this number, requests without an entry may still be answered by an honest peer that is very late.
    private var lastForgotten: UInt64 = 0

    /// Returns the number on the wire of a downloader's request.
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

    /// Who has sent a request to a peer, and its own number of it; nil if nobody has, or if it was answered.
    subscript(number: UInt64, peer: Peer) -> (source: Downloads.Source, id: UInt64)? {
        guard let entry = entries[number], entry.connection == peer.connection else { return nil }
        return (entry.source, entry.id)
    }

    /// Whether nobody can have asked for a response with this number that isn't in the log.
    func isUnsolicited(_ number: UInt64) -> Bool { number == 0 || number > lastForgotten }

    mutating func remove(_ number: UInt64) { entries[number] = nil }

    mutating func removeAll(of peer: Peer) { entries = entries.filter { $0.value.connection != peer.connection } }
}
