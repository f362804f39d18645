package import StarlingDevP2P
package import StarlingSansIO

/// A message that was announced and hasn't arrived.
///
/// As in gossipsub, an announcement is a *promise* to deliver the message on request. Requests go out in rounds,
/// `TopicLimits.wantInterval` apart.
struct WantedMessage: Sendable {
    /// Announcers that haven't failed to deliver it.
    var announcers: PeerSet
    /// Peers asked in the last round. Empty while the message may still arrive without a request.
    var asked = PeerSet()
    /// Peers asked in the round before, which may still respond.
    var late = PeerSet()
    /// Pulling peers that were asked as soon as they announced it, outside a round. The next round adds them to
    /// `asked`.
    var rushed = PeerSet()
    /// When the response of the latest `rushed` peer is expected; nil if there was no such request.
    var expected: Instant?
    /// The number of rounds so far.
    var rounds = 0

    /// Peers with a pending request from a round, which is sent only if the message hasn't arrived in the usual time.
    var overdue: PeerSet { asked.union(late) }
    /// Peers with a pending request.
    var awaited: PeerSet { overdue.union(rushed) }

    /// Removes a peer that has responded or disconnected.
    mutating func remove(_ slot: Int) {
        announcers.remove(slot)
        asked.remove(slot)
        late.remove(slot)
        rushed.remove(slot)
    }
}

// Announcements, requests and refusals.
extension TopicMesh {
    /// Handles an announcement. New messages are requested if they don't arrive by themselves.
    package mutating func receivedHave(_ ids: [TopicMessageID], topic: Int, from peer: ConnectionID, now: Instant) {
        guard let slot = slots[peer] else { return }
        isAtRest = false
        peers[slot].haves += 1
        peers[slot].haveIDs += ids.count
        guard peers[slot].haves <= limits.maxHaves, peers[slot].haveIDs <= limits.maxHaveIDs else {
            return offend(slot, .spam, penalty: limits.floodPenalty)
        }
        guard isJoined(topic), score(slot) >= limits.gossipScore else { return }
        for id in ids {
            if seen.contains(id), cache[id]?.isLost != true {
                cache[id]?.holders.insert(slot)
                cache[id]?.announcers.insert(slot)
            } else {
                noteAnnouncer(slot, of: id, now: now)
                rush(id, from: slot, now: now)
            }
        }
    }

    mutating func noteAnnouncer(_ slot: Int, of id: TopicMessageID, now: Instant) {
        // A pulling peer may never push the message, so its first announcements in each heartbeat are exempt from
        // `maxWanted`, which other peers could exhaust.
        let hasShare = pulling.members.contains(slot) && peers[slot].haveIDs <= limits.maxSpread
        if wanted[id] != nil {
            wanted[id]?.announcers.insert(slot)
        } else if wanted.count < limits.maxWanted || hasShare {
            wanted[id] = WantedMessage(announcers: PeerSet([slot]))
            wantedDeadlines.set(id, to: firstRequest(of: id, now: now))
        }
    }

    /// Handles a request for messages. A peer gets each message at most once.
    package mutating func receivedWant(_ ids: [TopicMessageID], from peer: ConnectionID) {
        guard let slot = slots[peer] else { return }
        isAtRest = false
        peers[slot].wantIDs += ids.count
        guard peers[slot].wantIDs <= limits.maxWantIDs else {
            return offend(slot, .spam, penalty: limits.floodPenalty)
        }
        guard score(slot) >= limits.gossipScore else { return }
        for id in ids {
            guard let message = cache[id], message.isAccepted, !message.receivers.contains(slot),
                peers[slot].servedBytes < limits.maxServedBytes
            else { continue }
            cache[id]?.receivers.insert(slot)
            peers[slot].servedBytes += message.bytes
            actions.append(.send(id, [peer]))
        }
    }

    /// Handles a `dontWant`: the peer already has these messages, so they aren't sent to it.
    package mutating func receivedDontWant(_ ids: [TopicMessageID], from peer: ConnectionID) {
        guard let slot = slots[peer] else { return }
        isAtRest = false
        peers[slot].dontWantIDs += ids.count
        guard peers[slot].dontWantIDs <= limits.maxDontWantIDs else {
            return offend(slot, .spam, penalty: limits.floodPenalty)
        }
        for id in ids {
            if cache[id] != nil {
                cache[id]?.holders.insert(slot)
            } else if !seen.contains(id) {
                refusals.insert(slot, for: id, limit: limits.maxRefusals)
            }
        }
    }

    // MARK: Promises

    /// Removes and returns the entry of a message that has arrived or is given up.
    mutating func takePromise(_ id: TopicMessageID) -> WantedMessage? {
        guard let promise = wanted.removeValue(forKey: id) else { return nil }
        wantedDeadlines.set(id, to: nil)
        for asked in promise.awaited { peers[asked].wanted -= 1 }
        return promise
    }

    /// Ends the pending request to a peer that has sent the message in an incomplete form (see `arrived`).
    ///
    /// - Returns: whether the peer was asked for the message in a round.
    mutating func keepPromise(_ id: TopicMessageID, _ slot: Int, now: Instant) -> Bool {
        let before = wanted[id]
        wanted[id]?.remove(slot)
        guard let before, before.awaited.contains(slot) else { return false }
        peers[slot].wanted -= 1
        // Wait as long as for a message that may arrive without a request.
        if wanted[id]?.awaited.isEmpty == true { wantedDeadlines.set(id, to: now + limits.wantDelay) }
        return before.overdue.contains(slot)
    }

    /// Requests announced messages that haven't arrived, and asks further announcers if a promise was broken. Each
    /// round asks four times as many, so that a crowd of false announcers delays a message by a few rounds only.
    mutating func keepPromises(now: Instant, random: inout NodeRandom) {
        var requests: [Int: [TopicMessageID]] = [:]
        var order: [Int] = []
        while let id = wantedDeadlines.popDue(now) {
            guard var promise = wanted[id] else { continue }
            for late in promise.late {
                peers[late].wanted -= 1
                offend(late, .brokenPromise, penalty: 1)
            }
            promise.announcers = promise.announcers.subtracting(promise.awaited)
            promise.late = promise.asked
            let chosen = PeerSet(announcers(promise, random: &random))
            (promise.asked, promise.rushed) = (chosen.union(promise.rushed), PeerSet())
            promise.rounds += 1
            wanted[id] = promise.awaited.isEmpty ? nil : promise
            guard !promise.awaited.isEmpty else { continue }
            wantedDeadlines.set(id, to: now + limits.wantInterval)
            for slot in chosen {
                peers[slot].wanted += 1
                if requests[slot] == nil { order.append(slot) }
                requests[slot, default: []].append(id)
            }
        }
        for slot in order {
            if let ids = requests[slot], let connection = peers[slot].connection {
                actions.append(.want(ids, connection))
            }
        }
    }

    /// Chooses the announcers to ask in the next round. Outbound peers come first, because an attacker can't choose
    /// them. Otherwise the order is random, so that announcing first gives no advantage.
    private func announcers(_ promise: WantedMessage, random: inout NodeRandom) -> ArraySlice<Int> {
        let able = promise.announcers.filter {
            peers[$0].wanted < limits.maxWantedPerPeer && score($0) >= limits.gossipScore
        }
        let dialed = able.filter { peers[$0].isOutbound }.shuffled(using: &random)
        let others = able.filter { !peers[$0].isOutbound }.shuffled(using: &random)
        return (dialed + others).prefix(min(limits.maxAsked, limits.firstAsked << min(2 * promise.rounds, 8)))
    }

    /// Ends the pending requests to a peer that has disconnected, so that others are asked at once.
    mutating func dropPromises(of slot: Int, now: Instant) {
        for id in wanted.keys.sorted() {
            let wasAsked = wanted[id]?.awaited.contains(slot) == true
            wanted[id]?.remove(slot)
            if wasAsked, wanted[id]?.awaited.isEmpty == true { wantedDeadlines.set(id, to: now) }
        }
    }
}
