import DequeModule
import StarlingSansIO

// Peer scores.
extension TopicMesh {
    func score(_ slot: Int) -> Double {
        var earned = 0.0
        var owed = limits.penaltyWeight * peers[slot].penalty.squaredAbove(limits.penaltyTolerance)
        for topic in topics.indices {
            guard let standings = topics[topic]?.standings, standings.indices.contains(slot) else { continue }
            let standing = standings[slot]
            earned += min(standing.firstDeliveries, limits.maxFirstDeliveries)
            owed += limits.meshFailureWeight * standing.meshFailures.squaredAbove(limits.meshFailureTolerance)
            owed += limits.invalidWeight * standing.invalid.squaredAbove(0)
        }
        return min(earned, limits.maxTopicScore) + owed
    }

    /// Returns the penalties and the backoff to retain for a peer that disconnects.
    func past(of slot: Int, now: Instant) -> RetainedPeers.Past {
        var past = RetainedPeers.Past(penalty: peers[slot].penalty)
        for topic in topics {
            guard let standing = topic?.standing(slot) else { continue }
            past.invalid = max(past.invalid, standing.invalid)
            if let until = standing.backoffUntil, until > now {
                past.backoffUntil = max(past.backoffUntil ?? until, until)
            }
        }
        return past
    }

    /// The peers of a set by descending score; equal scores in random order.
    func ranked(_ set: PeerSet, random: inout NodeRandom) -> [Int] {
        set.map { ($0, score($0)) }.shuffled(using: &random).sorted { $0.1 > $1.1 }.map(\.0)
    }

    /// Counts a failure for each neighbour that was in the mesh, but still lacks a message that this node had to
    /// request.
    mutating func judgeMesh() {
        for id in cache.ids {
            guard let message = cache[id], message.isPulled, message.isAccepted, message.beat &+ 2 == beat,
                let mesh = topics[message.topic]?.mesh
            else { continue }
            for slot in mesh.subtracting(message.holders) {
                topics[message.topic]?.change(slot) { standing in
                    guard let since = standing.graftedAt, since < message.arrived else { return }
                    standing.meshFailures += 1
                }
            }
        }
    }
}

extension Double {
    /// The square of the part above `tolerance`; zero below it.
    fileprivate func squaredAbove(_ tolerance: Double) -> Double {
        let excess = max(0, self - tolerance)
        return excess * excess
    }
}
