package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO

/// Finds nodes on the local network by multicast DNS (RFC 6762), and announces this one there.
///
/// It is a sans-I/O state machine: the owner sends the output of `datagrams` to both multicast groups, and passes
/// incoming datagrams to `received`. A node queries at startup and then at increasing intervals; responses are
/// multicast.
package struct LocalSearch: Sendable {
    /// The port that all messages come from and go to (RFC 6762, section 3).
    package static let port: UInt16 = 5353
    /// The IPv4 multicast group, 224.0.0.251.
    package static let groupV4 = Endpoint(ip: .v4(0xe000_00fb), port: port)
    /// The IPv6 multicast group, ff02::fb. Messages are sent to it on each interface.
    package static let groupV6 = Endpoint(ip: .v6(0xff02_0000_0000_0000, 0xfb), port: port)

    /// The interval between the first two queries. It doubles after each query, up to `longestPause`.
    private static let firstPause = Duration.seconds(1)
    private static let longestPause = Duration.seconds(300)
    /// The random delay of a response, so that not all nodes respond at once (RFC 6762, section 6).
    private static let answerDelay = (least: Duration.milliseconds(20), span: Duration.milliseconds(100))
    /// The minimum interval between two responses (RFC 6762, section 6).
    private static let answerInterval = Duration.seconds(1)

    private var pause = firstPause
    private var nextQuestion: Instant
    private var nextAnswer: Instant?
    private var lastAnswer: Instant?
    /// Limits the verification of signatures.
    private var verifications: TokenBucket

    /// Creates a search that starts at `now`.
    package init(now: Instant) {
        nextQuestion = now
        verifications = TokenBucket(burst: 100, perSecond: 20, now: now)
    }

    /// The time at which to call `datagrams`.
    package var deadline: Instant { min(nextQuestion, nextAnswer ?? .distantFuture) }

    /// The datagrams to send now.
    ///
    /// - Parameter record: this node's own record.
    package mutating func datagrams(announcing record: NodeRecord, now: Instant) -> [[UInt8]] {
        var datagrams: [[UInt8]] = []
        if nextQuestion <= now {
            datagrams.append(MulticastMessage.questionBytes)
            nextQuestion = now + pause
            pause = min(pause + pause, Self.longestPause)
            // Announce this node with each query, so that other nodes learn of it without querying.
            nextAnswer = now
        }
        if let due = nextAnswer, due <= now {
            datagrams.append(MulticastMessage.announcement(of: record))
            (nextAnswer, lastAnswer) = (nil, now)
        }
        return datagrams
    }

    /// Handles a datagram, which may be this node's own.
    ///
    /// - Returns: the announced nodes, each at the datagram's source address. They are unverified: any host on the
    ///   local network can announce any node. If the source is a link-local IPv6 address, a routable IPv6 address in
    ///   the record is used instead, because the node may listen only on that one.
    package mutating func received(
        _ bytes: [UInt8], from source: Endpoint, now: Instant, using random: inout NodeRandom
    ) -> [NodeContact] {
        guard source.port == Self.port, let message = MulticastMessage(bytes) else { return [] }
        switch message {
        case .question:
            guard nextAnswer == nil else { return [] }
            let earliest = max(now, lastAnswer.map { $0 + Self.answerInterval } ?? now)
            nextAnswer = earliest + Self.answerDelay.least + random.duration(below: Self.answerDelay.span)
            return []
        case .answer(let texts):
            return texts.compactMap { text in
                guard verifications.take(now: now), let record = try? NodeRecord(text: text) else { return nil }
                let ip = Self.address(of: record, from: source.ip)
                return NodeContact(
                    publicKey: record.publicKey, id: record.id, ip: ip, udpPort: record.udpPort(for: ip) ?? 0,
                    tcpPort: record.tcpPort(for: ip) ?? 0, record: record)
            }
        }
    }

    private static func address(of record: NodeRecord, from source: IPAddress) -> IPAddress {
        guard !source.isV4, source.isLinkLocal, let own = record.ip6, !own.isLoopback, !own.isLinkLocal else {
            return source
        }
        return own
    }
}
