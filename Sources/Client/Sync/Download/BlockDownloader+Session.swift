import Chain
import DevP2P
import Primitives
import SansIO
import Storage

// The choice of the peer to follow, and the start and end of a session.
extension BlockDownloader {
    /// Starts everything that can be done now.
    mutating func proceed(_ now: Instant) {
        if session != nil {
            loseHeadersPatience(now)
            requestHeaders(now)
            requestBodies(now)
            importReady()
            session?.noteFront(of: queue, patience: limits.stallPatience, now: now)
            endStalled(now)
            finishIfDone(now)
        }
        if session == nil { start(now) }
    }

    /// When one of the waiting peers may be followed; nil if that doesn't depend on the time.
    var nextStart: Instant? {
        guard session == nil, importing == nil, local.number < limits.lastBlock else { return nil }
        var earliest = nextProbeStart
        for peer in peers.values.claimants where peer.promise(over: local, slack: limits.behindSlack) != nil {
            earliest = min(earliest ?? peer.notBefore, peer.notBefore)
        }
        return earliest
    }

    /// When a peer without a better chain may be asked; nil if that isn't scheduled.
    private var nextProbeStart: Instant? {
        nextProbe.flatMap { next in probable.map { max($0.notBefore, next) }.min() }
    }

    /// Whether a peer claims a better chain, but has failed to deliver it.
    public var isInDoubt: Bool {
        peers.values.claimants.contains { entry in
            entry.failures > 0 && (entry.promise(over: local, slack: limits.behindSlack).map { $0 > .zero } ?? false)
        }
    }

    /// The peers that claim no better chain, but may have one by now: those that don't announce blocks, unless they are
    /// far behind, and if this node is in doubt, all that have any block.
    private var probable: [DownloadPeer] {
        let isInDoubt: Bool = isInDoubt
        return (isInDoubt ? order : polled).compactMap { peers[$0] }.filter { entry in
            if entry.promise(over: local, slack: limits.behindSlack).map({ $0 > .zero }) ?? false { return false }
            if isInDoubt, entry.head.hash != known.genesis.hash { return true }
            return polled.contains(entry.peer.connection) && entry.isNear(local)
        }
    }

    func isKnown(_ head: PeerHead) -> Bool { known.contains(head.hash) }

    mutating func setLocal(_ head: ChainHead, _ now: Instant) {
        known.insert(head.hash, now: now)
        if head.hash != local.hash { nextProbe = now + limits.probeInterval }
        if head.hash != local.hash { pruning.block = nil }
        local = head
        queue.retained.removeAll(upTo: head.number)
        for id in order where peers[id]?.head.hash == head.hash { markHeadKnown(id) }
    }

    private mutating func markHeadKnown(_ id: ConnectionID) {
        peers[id]?.isHeadKnown = true
        peers[id]?.isWanted = false
        peers[id]?.fruitlessRuns = 0
    }

    /// Follows a random peer among those that claim a better chain or have sent an unknown block, and others only if
    /// there is none. It doesn't choose the best claim: claims cost nothing, and hostile peers with ever higher claims
    /// and late responses could hold a node back for as long as they like (Gethlighting, Heo et al., NDSS 2023). The
    /// true chain may come from a peer that is itself behind; then the next peer follows at once.
    private mutating func start(_ now: Instant) {
        guard importing == nil, local.number < limits.lastBlock else { return }
        if let peer = probe(now) {
            nextProbe = now + limits.probeInterval
            let head = PeerHead(hash: local.hash, number: local.number)
            var narrow = limits
            narrow.overlap = limits.probeOverlap
            let search = AncestorSearch(genesis: known.genesis, top: local.number, limits: narrow)
            session = DownloadSession(id: nextID(), master: peer, head: head, local: local, isProbe: true, now: now)
            session?.phase = .searching(search)
            ask(search.probe.request, now)
            return
        }
        let candidates = peers.values.candidates(over: local, limits, now: now)
        guard !candidates.isEmpty else { return }
        let master = candidates[Int(random.next() % UInt64(candidates.count))]
        guard let head = peers[master.connection]?.head else { return }
        session = DownloadSession(id: nextID(), master: master, head: head, local: local, now: now)
        run(.find(head.hash), context: .head)
    }

    /// A random peer that claims no better chain and is due to be asked.
    private mutating func probe(_ now: Instant) -> Peer? {
        guard let nextProbe, nextProbe <= now else { return nil }
        let others: [DownloadPeer] = probable.filter { $0.notBefore <= now }
        guard !others.isEmpty else { return nil }
        return others[Int(random.next() % UInt64(others.count))].peer
    }

    /// The followed peer's response is late. The request stays valid until its timeout, but if another peer may be
    /// followed, the downloader switches to it.
    private mutating func loseHeadersPatience(_ now: Instant) {
        guard let current = session, current.isAwaitingHeaders else { return }
        let waited = now - current.askedAt
        guard waited >= limits.headersPatience else { return }
        let patience = limits.patience(limits.headersPatience, upTo: limits.headersTimeout, failures: masterFailures)
        session?.patience = waited < patience ? current.askedAt + patience : nil
        if mayFollowAnother(after: waited, patience: patience, now) { stopHeaders(now) }
    }

    /// The queue waits for a body that the followed peer doesn't deliver either, although it sent the header. It may
    /// have forged the header, and every peer asked for the body may take its full time. Meanwhile blocks that others
    /// push don't follow the head, and nothing else would fetch the gap. So if another peer may be followed, the
    /// downloader switches to it. This is no offence, because the line may be slow.
    private mutating func endStalled(_ now: Instant) {
        guard let current = session, let stall = current.stall else { return }
        let waited = now - stall.since
        guard waited >= limits.stallPatience else { return }
        let patience = limits.patience(limits.stallPatience, upTo: limits.bodiesTimeout, failures: masterFailures)
        session?.stall?.alarm = waited < patience ? stall.since + patience : nil
        let master = peers[current.master.connection]
        guard master.map({ $0.lacksBodies || $0.earliest > stall.number || $0.fetching.contains(stall.number) }) ?? true
        else { return }
        if mayFollowAnother(after: waited, patience: patience, now) { end(now, backOff: true) }
    }

    private var masterFailures: Int { (session?.master).flatMap { peers[$0.connection]?.failures } ?? 0 }

    /// Whether another peer may be followed: once the patience with the current one is over, any peer; before that,
    /// only one with fewer failures.
    private func mayFollowAnother(after waited: Duration, patience: Duration, _ now: Instant) -> Bool {
        peers.values.candidates(over: local, limits, now: now).contains { peer in
            let failures = peers[peer.connection]?.failures ?? 0
            return peer != session?.master && (waited >= patience || failures < masterFailures)
        }
    }

    /// The store has been asked for the head of the followed peer.
    mutating func headChecked(_ isKnown: Bool, _ now: Instant) {
        guard let current = session, let entry = peers[current.master.connection] else {
            end(now, backOff: false)
            return
        }
        guard !isKnown else {
            markHeadKnown(current.master.connection)
            end(now, backOff: false)
            return
        }
        let top = min(local.number, entry.head.number ?? local.number)
        let search = AncestorSearch(genesis: known.genesis, top: top, limits: limits)
        session?.phase = .searching(search)
        ask(search.probe.request, now)
    }

    /// Stops requesting headers from the followed peer for a while. The queued blocks of its chain are still completed.
    mutating func stopHeaders(_ now: Instant) {
        guard let current = session else { return }
        peers[current.master.connection]?.fail(limits, now: now)
        session?.isAwaitingHeaders = false
        session?.patience = nil
        switch current.phase {
        case .checking, .searching, .tracing: end(now, backOff: false)
        case .fetching: session?.isExhausted = true
        }
    }

    /// Reports an offence of the followed peer, and ends the session.
    mutating func blameMaster(_ offence: Offence, _ now: Instant) {
        guard let current = session else { return }
        let rule = offence == .malformedMessage ? nil : "the headers aren't the requested ones, or aren't linked"
        outbox.append(.report(offence, by: current.master.violating(rule, in: "BlockHeaders")))
        stopHeaders(now)
    }

    /// Drops the session. Pending responses will be ignored.
    mutating func end(_ now: Instant, backOff: Bool) {
        guard let ended = session else { return }
        session = nil
        if ended.slowSince != nil { transferAllowance = min(max(transferAllowance * 4, .seconds(16)), .seconds(256)) }
        queue.clear(limits)
        tasks = tasks.filter { if case .bodies = $0.value { true } else { false } }
        for id in order {
            peers[id]?.lacksBodies = false
            peers[id]?.timeouts = 0
        }
        if backOff { peers[ended.master.connection]?.fail(limits, now: now) }
        if ended.isAnnounced { outbox.append(.finished(number: local.number)) }
    }

    private mutating func finishIfDone(_ now: Instant) {
        guard let current = session, case .fetching = current.phase, importing == nil else { return }
        if queue.isEmpty, current.isExhausted, !current.isAwaitingHeaders {
            current.hasQueuedBlocks && !current.isBranch ? succeed(now) : endFruitless(now)
        } else if queue.isFirstMissing, !peers.values.contains(where: \.isFetchingBodies) {
            // No peer has the body, not even the one that sent the header. It may have dropped old ones.
            if let master = peers[current.master.connection], queue.firstNumber.map({ master.earliest <= $0 }) ?? true {
                outbox.append(.report(.uselessResponse, by: current.master))
            }
            pruning.block = queue.firstNumber
            end(now, backOff: true)
        }
    }

    /// Everything that the peer has shown is imported.
    private mutating func succeed(_ now: Instant) {
        guard let current = session else { return }
        let id = current.master.connection
        pruning = Pruning()
        if let entry = peers[id], entry.notBefore <= now {
            peers[id]?.failures = 0
            peers[id]?.fruitlessRuns = 0
            if entry.head.hash == current.headShown {
                markHeadKnown(id)
                transferAllowance = .zero
                queue = BlockQueue(limits)
            } else {
                // It has announced more than it has shown. Other peers come first now, so that a peer can't hold up the
                // download by showing its chain bit by bit.
                peers[id]?.notBefore = now + limits.announceGrace
            }
        }
        end(now, backOff: false)
    }

    /// The peer has announced an unknown head, and shown nothing that leads to it. Once, this may be because gossip was
    /// faster or the peer's head has just moved. Twice in a row, the peer is useless.
    private mutating func endFruitless(_ now: Instant) {
        guard let current = session else { return }
        guard !current.isProbe else { return end(now, backOff: false) }
        let master = current.master
        let runs = (peers[master.connection]?.fruitlessRuns ?? 0) + 1
        peers[master.connection]?.fruitlessRuns = runs
        if runs > 1 {
            outbox.append(.report(.uselessResponse, by: master))
            end(now, backOff: true)
        } else {
            peers[master.connection]?.notBefore = now + limits.announceGrace
            end(now, backOff: false)
        }
    }

    mutating func nextID() -> UInt64 {
        lastID += 1
        return lastID
    }

    mutating func run(_ work: DownloadTask.Work, context: TaskContext) {
        let id = nextID()
        tasks[id] = context
        outbox.append(.run(DownloadTask(id: id, work: work)))
    }
}
