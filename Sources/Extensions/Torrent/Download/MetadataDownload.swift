import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Downloads the `info` dictionary of a magnet link (BEP 9).
///
/// Each attempt takes all of it from one peer, so a wrong hash proves that this peer has lied. Another peer is asked
/// every two seconds until one succeeds, so a slow liar delays nothing.
struct MetadataDownload: Sendable {
    enum MessageType: Int64 {
        case request
        case data
        case reject
    }

    private struct Attempt: Sendable {
        let stream: StreamID
        let size: Int
        var deadline: Instant
        var requestedCount: Int = 0
        var blocks: [Int: [UInt8]] = [:]

        var blockCount: Int { (size - 1) / BlockRange.maxLength + 1 }

        func awaits(_ block: Int) -> Bool { block < requestedCount && blocks[block] == nil }
    }

    private static let window: Int = 8
    private static let timeout: Duration = .seconds(20)

    private var attempts: [Attempt] = []
    private var nextStart: Instant = Instant(nanoseconds: 0)
    private var hashingCount: Int = 0

    static func message(_ type: MessageType, block: Int, id: UInt8, of info: [UInt8] = []) -> PeerWireMessage {
        let header: Bencode = Bencode([
            "msg_type": .integer(type.rawValue), "piece": Bencode(block),
            "total_size": type == .data ? Bencode(info.count) : nil,
        ])
        let data: ArraySlice<UInt8> = type == .data ? info.dropFirst(block * BlockRange.maxLength) : []
        return .extended(id: id, (header.encoded + data.prefix(BlockRange.maxLength))[...])
    }

    /// Ends the attempts that have timed out, and starts one if it is due.
    mutating func advance(_ peers: inout [TorrentPeer], _ resources: inout TorrentResources) {
        let now: Instant = resources.now
        for attempt in attempts where now >= attempt.deadline { abandon(attempt.stream, &resources) }
        guard attempts.isEmpty && hashingCount == 0 || now >= nextStart else { return }
        let ready: [Int] = peers.indices.filter { index in
            let peer: TorrentPeer = peers[index]
            return peer.metadataID != nil && peer.metadataBytes != nil && now >= peer.nextMetadataAttempt
                && !attempts.contains { $0.stream == peer.stream }
        }
        guard let index = ready.randomElement(using: &resources.context.random), let size = peers[index].metadataBytes
        else { return }
        (peers[index].nextMetadataAttempt, nextStart) = (now + .seconds(10), now + .seconds(2))
        attempts.append(Attempt(stream: peers[index].stream, size: size, deadline: now + Self.timeout))
        request(attempts.count - 1, from: peers[index], &resources)
    }

    mutating func receive(
        _ data: ArraySlice<UInt8>, block: Int, from peer: TorrentPeer, _ resources: inout TorrentResources
    ) {
        guard let size = attempts.first(where: { $0.stream == peer.stream && $0.awaits(block) })?.size else { return }
        guard data.count == min(BlockRange.maxLength, size - block * BlockRange.maxLength) else {
            return abandon(peer.stream, &resources)
        }
        // Memory is reserved as data arrives, so a claimed size costs nothing. If memory is short, the attempt with the
        // most data is abandoned.
        while !resources.admitsMemory(data.count) {
            guard let largest = attempts.max(by: { $0.blocks.count < $1.blocks.count })?.stream else { return }
            abandon(largest, &resources)
            if largest == peer.stream { return }
        }
        guard let place = attempts.firstIndex(where: { $0.stream == peer.stream }) else { return }
        resources.charge(data.count)
        attempts[place].blocks[block] = Array(data)
        attempts[place].deadline = resources.now + Self.timeout
        guard attempts[place].blocks.count == attempts[place].blockCount else {
            return request(place, from: peer, &resources)
        }
        verify(attempts.remove(at: place), from: peer.identity, &resources)
    }

    mutating func hashEnded(bytes: Int, _ resources: inout TorrentResources) {
        hashingCount -= 1
        resources.charge(-bytes)
    }

    mutating func abandon(_ stream: StreamID, _ resources: inout TorrentResources) {
        guard let place = attempts.firstIndex(where: { $0.stream == stream }) else { return }
        resources.charge(-attempts.remove(at: place).blocks.values.reduce(0) { $0 + $1.count })
    }

    private mutating func verify(_ attempt: Attempt, from sender: Endpoint, _ resources: inout TorrentResources) {
        hashingCount += 1
        resources.run("torrent metadata") { [infoHash = resources.current.infoHash] in
            let info: [UInt8] = (0..<attempt.blockCount).flatMap { attempt.blocks[$0] ?? [] }
            guard Hash20(sha1Of: info[...]) == infoHash else { return .metadata(nil, bytes: info.count, from: sender) }
            do throws(MetainfoError) {
                return .metadata(try Metainfo(info: info), bytes: info.count, from: sender)
            } catch {
                return .failed(error.description)
            }
        }
    }

    private mutating func request(_ place: Int, from peer: TorrentPeer, _ resources: inout TorrentResources) {
        guard let id = peer.metadataID else { return }
        while attempts[place].requestedCount
            < min(attempts[place].blockCount, attempts[place].blocks.count + Self.window)
        {
            resources.send(Self.message(.request, block: attempts[place].requestedCount, id: id), to: peer.stream)
            attempts[place].requestedCount += 1
        }
    }
}
