package import StarlingDevP2P
package import StarlingPrimitives
package import StarlingSansIO

/// Assembles blocks from the compact blocks (`AssemblyForm`) that peers have sent. It requests missing transactions
/// from the sender of each form, and the whole block once a form has proved invalid.
///
///     a form arrives             -> add                  -> matched by `match`
///     it is complete             -> .complete            -> the owner checks the block; if it is wrong: `resume`
///     transactions are missing   -> .getTransactions     -> receivedTransactions, even after the timeout
///     all forms are refuted      -> .getBlock            -> takeResponse, then blockCame or blockFailed
///
/// It doesn't know what a form contains, so a simulation with bare indices runs the same code as a node.
/// `BlockGossipLimits` bounds its memory and requests, with a quota for each peer.
package struct BlockAssembly<Form: AssemblyForm>: Sendable {
    package enum Action: Sendable {
        case getTransactions(requestID: UInt64, Hash32, TransactionIndices, of: Peer)
        case getBlock(requestID: UInt64, Hash32, of: Peer)
        /// The form at this index is complete. The assembly has removed the block.
        case complete(PartialBlock<Form>, form: Int)
        case report(Offence, Peer)
        /// A peer's response was useful.
        case credit(Peer, bytes: Int, latency: Duration)
    }

    private let limits: BlockGossipLimits
    private(set) var partials = PartialBlocks<Form>()
    /// Bounded by a peer's share times the maximum number of peers.
    private var requests: RequestTracker<BlockRequest>
    private var actions: [Action] = []

    /// - Parameter maxPeers: the maximum number of peers with pending requests.
    package init(limits: BlockGossipLimits, maxPeers: Int) {
        self.limits = limits
        requests = RequestTracker(maxPerPeer: limits.maxRequestsPerPeer, maxCount: limits.maxRequestsPerPeer * maxPeers)
    }

    /// Removes and returns the actions since the last call, in order.
    package mutating func takeActions() -> [Action] {
        defer { actions = [] }
        return actions
    }

    /// When to call `deadlineReached` next; nil for never.
    package var deadline: Instant? {
        guard let request = requests.deadline, let next = partials.deadline else {
            return requests.deadline ?? partials.deadline
        }
        return min(request, next)
    }

    // MARK: Forms

    /// Whether a form of this size is accepted from the peer. Each peer has a quota of forms.
    package func takes(bytes: Int, of hash: Hash32, from peer: Peer) -> Bool {
        partials.count(of: peer) < limits.maxPartialPerPeer && bytes <= limits.maxPartialBytes
            && partials[hash]?.takes(from: peer) ?? true
    }

    /// Adds a form. Call `match` next.
    package mutating func add(_ form: Form, of hash: Hash32, number: UInt64) {
        var partial = partials.take(hash) ?? PartialBlock(hash: hash, number: number)
        partial.add(form, limit: limits.maxForms)
        partials.insert(partial, limit: limits.maxPartialBytes)
    }

    /// Matches the new forms of a block, and requests what is missing.
    package mutating func match(_ hash: Hash32, _ source: Form.Source, now: Instant) {
        guard var partial = partials.take(hash) else { return }
        partial.match(source)
        proceed(partial, now: now)
    }

    /// The number of a block that is being assembled; nil for others.
    func number(of hash: Hash32) -> UInt64? { partials[hash]?.number }

    /// Removes a block that has arrived in another way.
    package mutating func take(_ hash: Hash32) -> PartialBlock<Form>? { partials.take(hash) }

    /// Continues with a block whose completed form has proved invalid.
    mutating func resume(_ partial: PartialBlock<Form>, now: Instant) { proceed(partial, now: now) }

    /// Removes blocks that are too far behind the head.
    mutating func removeAll(below number: UInt64) { partials.removeAll(below: number) }

    mutating func peerLeft(_ peer: Peer, now: Instant) {
        for partial in partials.takeAll(of: peer) { proceed(partial, now: now) }
        for request in requests.peerLeft(peer) {
            failed(request.pending.pending, request.id, isAnswered: false, now: now)
        }
    }

    package mutating func deadlineReached(now: Instant) {
        while let late = requests.popTimedOut(now: now) {
            actions.append(.report(.requestTimeout, late.pending.pending.peer))
            timedOut(late.pending.pending, late.id, now: now)
        }
        while let partial = partials.takeDue(now) { proceed(partial, now: now) }
    }
}

// Requests.
extension BlockAssembly {
    /// Reports the block as complete, or requests what is missing.
    private mutating func proceed(_ partial: PartialBlock<Form>, now: Instant) {
        if let index = partial.complete { return actions.append(.complete(partial, form: index)) }
        var partial = partial
        ask(&partial, now: now)
        if !partial.isUnderway, partial.hasRefuted { askWhole(&partial, now: now) }
        // If no sender is left, another peer may still send the block. Until then, refuted forms are kept as evidence,
        // and overdue ones because their responses may still arrive.
        if !partial.isUnderway { partial.removeSpent() }
        guard partial.isUnderway || partial.hasRefuted || partial.hasOverdue else { return }
        partials.insert(partial, limit: limits.maxPartialBytes)
    }

    /// Requests the missing transactions of forms from their senders. Indices refer to the form of one sender, so no
    /// peer is asked about another peer's form.
    private mutating func ask(_ partial: inout PartialBlock<Form>, now: Instant) {
        while let index = partial.next(now: now) {
            let form = partial.forms[index]
            let request = BlockRequest(
                kind: .transactions(of: partial.hash, count: form.missingCount), peer: form.sender)
            let timeout: Duration = form.sender.timeout(limits.transactionsTimeout) + form.transferTime
            guard let id = requests.ask(request, of: form.sender, timeout: timeout, now: now) else {
                partial.spend(index)
                continue
            }
            let indices = partial.asked(
                index, id, next: now + form.sender.scaled(limits.nextAskDelay) + form.transferTime)
            actions.append(.getTransactions(requestID: id, partial.hash, indices, of: form.sender))
        }
    }

    /// Requests the whole block from the next peer that may have it, after a form was refuted.
    private mutating func askWhole(_ partial: inout PartialBlock<Form>, now: Instant) {
        while let peer = partial.nextForWhole(limit: limits.maxWholeRequests) {
            let request = BlockRequest(kind: .whole(partial.hash), peer: peer)
            let id = requests.ask(request, of: peer, timeout: peer.scaled(limits.requestTimeout), now: now)
            partial.askedWhole(peer, id)
            guard let id else { continue }
            return actions.append(.getBlock(requestID: id, partial.hash, of: peer))
        }
    }

    /// Handles a request that has timed out. Its form is kept within the peer's share, because on a lossy link one TCP
    /// retransmission can outlast the timeout, and no other peer may have the block.
    private mutating func timedOut(_ request: BlockRequest, _ id: UInt64, now: Instant) {
        guard case .transactions = request.kind,
            partials.count(of: request.peer, overdue: true) < limits.maxPartialPerPeer,
            var partial = partials.take(askedFor: id, of: request.peer)
        else { return failed(request, id, now: now) }
        if let index = partial.form(askedFor: id, of: request.peer) { partial.markOverdue(index) }
        proceed(partial, now: now)
    }

    /// Handles a failed request.
    ///
    /// - Parameter isAnswered: false if the peer has disconnected, and its forms are gone.
    private mutating func failed(_ request: BlockRequest, _ id: UInt64, isAnswered: Bool = true, now: Instant) {
        switch request.kind {
        case .whole(let hash):
            guard var partial = partials.take(hash) else { return }
            partial.wholeEnded(id)
            proceed(partial, now: now)
        case .transactions(let hash, _):
            guard var partial = partials.take(hash) else { return }
            if isAnswered, let index = partial.form(askedFor: id, of: request.peer) { partial.spend(index) }
            proceed(partial, now: now)
        }
    }
}

// Responses.
extension BlockAssembly {
    /// Handles a response with transactions. It is checked against the request to this peer, whatever others have sent
    /// since.
    ///
    /// - Parameters:
    ///   - count: the number of transactions in it.
    ///   - bytes: its size.
    ///   - decode: decodes the content; called only if it is needed.
    package mutating func receivedTransactions(
        _ id: UInt64, count: Int, bytes: Int, from peer: Peer, now: Instant,
        decode: () throws(WireError) -> Form.Transactions
    ) {
        switch requests.answer(id, from: peer, bytes: bytes, now: now) {
        case .unsolicited: actions.append(.report(.unsolicitedResponse, peer))
        case .late:
            // A late response still helps if nothing else has arrived.
            if let partial = partials.take(askedFor: id, of: peer) {
                fill(partial, by: id, count, from: peer, nil, now: now, decode)
            }
        case .expected(let request):
            guard case .transactions(let hash, let wanted) = request.pending.kind else {
                actions.append(.report(.protocolBreach.detailed("the request was for a whole block"), peer))
                return failed(request.pending, id, now: now)
            }
            if count > 0, count != wanted {
                actions.append(
                    .report(.protocolBreach.detailed("the number of transactions differs from the request"), peer))
            }
            if count == 0 { actions.append(.report(.uselessResponse, peer)) }
            // The block may have been completed in another way.
            guard let partial = partials.take(hash) else { return }
            let credit = Action.credit(peer, bytes: bytes, latency: now - request.sentAt)
            fill(partial, by: id, count, from: peer, credit, now: now, decode)
        }
    }

    /// Fills the form that the response is for, if it still exists, and other forms that lack the same transactions.
    private mutating func fill(
        _ partial: PartialBlock<Form>, by id: UInt64, _ count: Int, from peer: Peer, _ credit: Action?, now: Instant,
        _ decode: () throws(WireError) -> Form.Transactions
    ) {
        var partial = partial
        if let index = partial.form(askedFor: id, of: peer) {
            do throws(WireError) {
                if count != partial.forms[index].request?.indices.count {
                    partial.spend(index)
                } else if !partial.answered(index, try decode()) {
                    // The peer's transactions don't match the short ids that it sent, so its form is invalid.
                    actions.append(
                        .report(.invalidResponse.detailed("the transactions don't match their short IDs"), peer))
                    partial.refute(index)
                } else if let credit {
                    actions.append(credit)
                }
            } catch {
                actions.append(.report(error.offence.detailed("\(error)"), peer))
                partial.spend(index)
            }
        }
        proceed(partial, now: now)
    }

    /// Handles a response with whole blocks.
    ///
    /// - Returns: the hash of the requested block, and when it was requested unless the response is late; nil for a
    ///   response that is unsolicited or no longer needed. Call `blockCame` or `blockFailed` next.
    mutating func takeResponse(
        _ id: UInt64, bytes: Int, from peer: Peer, now: Instant
    ) -> (hash: Hash32, sentAt: Instant?)? {
        switch requests.answer(id, from: peer, bytes: bytes, now: now) {
        case .unsolicited: actions.append(.report(.unsolicitedResponse, peer))
        case .late: return partials.blocks.first { $0.hasAskedWhole(id, of: peer) }.map { ($0.hash, nil) }
        case .expected(let request):
            if case .whole(let hash) = request.pending.kind { return (hash, request.sentAt) }
            actions.append(.report(.protocolBreach.detailed("the request was for transactions"), peer))
            failed(request.pending, id, now: now)
        }
        return nil
    }

    /// Handles the arrival of the whole block. Returns its forms, if there are any, to be checked against it.
    mutating func blockCame(_ hash: Hash32, by id: UInt64) -> PartialBlock<Form>? {
        var partial = partials.take(hash)
        partial?.wholeEnded(id)
        return partial
    }

    /// The peer didn't deliver the requested block.
    mutating func blockFailed(_ hash: Hash32, by id: UInt64, of peer: Peer, now: Instant) {
        failed(BlockRequest(kind: .whole(hash), peer: peer), id, now: now)
    }
}
