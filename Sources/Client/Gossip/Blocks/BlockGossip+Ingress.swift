package import StarlingBlocks
package import StarlingDevP2P
import StarlingEthWire
package import StarlingPrimitives
import StarlingSansIO
import StarlingTopics

// Blocks from peers.
extension BlockGossip {
    mutating func receivedCompact(
        _ compact: CompactBlock, from peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        guard states[peer.connection]?.blocks.take(now: node.now) == true else {
            return node.report(.spam, by: peer)
        }
        guard mesh.listens(to: peer.connection) else { return }
        let hash = compact.header.hash
        let id = TopicMessageID(prefixOf: hash)
        let isFirst = log[hash] == nil
        log.update(hash, number: compact.header.number) { arrival in
            arrival.copies += 1
            // An announcement may have given another number.
            arrival.number = compact.header.number
            if arrival.received == nil {
                arrival.received = node.now
                arrival.source = peer.id
            }
        }
        if isKnown(hash) {
            if mesh.hasSeen(id) {
                _ = mesh.received(id, bytes: 0, topic: Self.topic, from: peer.connection, now: node.now)
            }
            held.addSender(peer, of: hash)
            return receivedLateForm(compact, hash, from: peer, &node)
        }
        let isPulled = mesh.arrived(id, from: peer.connection, now: node.now)
        guard limits.isNear(compact.header.number, head: headNumber) else {
            if isFirst { node.emit(.announced(hash, number: compact.header.number, from: peer)) }
            return
        }
        guard assembly.takes(bytes: compact.byteCount, of: hash, from: peer) else { return }
        let entry = UncheckedBlocks.Entry(compact: compact, hash: hash, sender: peer, isPulled: isPulled)
        guard UncheckedBlocks.needsCheck(compact) else { return begin(entry, &node) }
        if unchecked.append(entry, limit: limits.maxPartialBytes) {
            node.emit(.assemble(hash))
        } else {
            node.emit(.announced(hash, number: compact.header.number, from: peer))
        }
    }

    /// Adds a form of a block to the assembly. Each peer has its own forms, and a share of the memory.
    private mutating func begin(_ entry: UncheckedBlocks.Entry, _ node: inout CapabilityContext<Self>) {
        let (compact, hash, peer) = (entry.compact, entry.hash, entry.sender)
        guard assembly.takes(bytes: compact.byteCount, of: hash, from: peer) else { return }
        do throws(WireError) {
            let form = try CompactForm(compact, hash: hash, from: peer, isPulled: entry.isPulled)
            assembly.add(form, of: hash, number: compact.header.number)
            node.emit(.assemble(hash))
        } catch {
            node.report(error.offence.detailed("\(error)", in: "CompactBlock"), by: peer)
        }
    }

    /// Returns the headers of a block's large compact forms, with their senders, to be checked before assembly. Each is
    /// returned once. Call `headerChecked` with each result.
    package mutating func headersToCheck(of hash: Hash32) -> [(header: Header, sender: Peer)] {
        unchecked.begin(hash).map { ($0.compact.header, $0.sender) }
    }

    /// Handles the result of checking a header from `headersToCheck`.
    ///
    /// - Parameter isRight: whether it has a valid seal, as far as this node can tell. Otherwise the form is dropped.
    package mutating func headerChecked(
        _ hash: Hash32, from peer: Peer, isRight: Bool, _ node: inout CapabilityContext<Self>
    ) {
        for entry in unchecked.take(hash, where: { $0.sender == peer }) where isRight && !isKnown(hash) {
            begin(entry, &node)
        }
        carryOut(&node)
    }

    /// Assembles a block from the pool, the held blocks, and what its compact forms contain. Missing transactions are
    /// requested.
    ///
    /// - Complexity: O(transactions in the pool) for each new form, with one SipHash each.
    package mutating func assemble(
        _ hash: Hash32, from pool: TransactionPool, _ node: inout CapabilityContext<Self>
    ) {
        // An owner that doesn't call `headersToCheck` still gets the block assembled.
        for entry in unchecked.take(hash, where: { !$0.isUnderway }) { begin(entry, &node) }
        guard let number = assembly.number(of: hash) else { return }
        assembly.match(hash, CompactForm.Source(pool, self, number: number), now: node.now)
        carryOut(&node)
    }

    /// Carries out the actions of the assembly.
    mutating func carryOutAssembly(_ node: inout CapabilityContext<Self>) {
        for action in assembly.takeActions() {
            switch action {
            case .getTransactions(let id, let hash, let indices, let peer):
                node.send(.getBlockTransactions(requestID: id, hash, indices), to: peer)
            case .getBlock(let id, let hash, let peer): node.send(.getBlocks(requestID: id, [hash]), to: peer)
            case .complete(let partial, let index):
                if let block = partial.forms[index].block { complete(partial, index, block, &node) }
            case .report(let offence, let peer): node.report(offence, by: peer)
            case .credit(let peer, let bytes, let latency):
                node.credit(.usefulResponse, to: peer, bytes: bytes, latency: latency)
            }
        }
    }

    private mutating func complete(
        _ partial: PartialBlock<CompactForm>, _ index: Int, _ block: Block, _ node: inout CapabilityContext<Self>
    ) {
        let form = partial.forms[index]
        take(
            GossipBlock(block: block, totalDifficulty: form.compact.totalDifficulty),
            from: partial.senders(first: index), bytes: form.compact.byteCount, isPulled: form.isPulled,
            origin: .init(partial: partial, form: index), &node)
    }

    /// Handles a complete block.
    mutating func take(
        _ block: GossipBlock, from senders: [Peer], bytes: Int, isPulled: Bool = false, origin: HeldBlocks.Origin?,
        _ node: inout CapabilityContext<Self>
    ) {
        let hash = block.block.hash
        guard let peer = senders.first, !isKnown(hash) else { return }
        held.insert(block, from: senders, origin: origin)
        let id = TopicMessageID(prefixOf: hash)
        for (index, sender) in senders.enumerated() {
            _ = mesh.received(
                id, bytes: bytes, topic: Self.topic, from: sender.connection, isPulled: isPulled && index == 0,
                refuses: false, now: node.now)
        }
        node.emit(.block(block.block, totalDifficulty: block.totalDifficulty, from: peer))
    }

    /// Handles a form of a block that is already complete. The form is checked against the block once that is verified.
    private mutating func receivedLateForm(
        _ compact: CompactBlock, _ hash: Hash32, from peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        guard let block = held[hash] else { return }
        if block.isPushed {
            judge(compact, of: peer, by: block.block.block, &node)
        } else if let partial = block.origin?.partial, partial.takes(from: peer), partial.forms.count < limits.maxForms,
            let form = try? CompactForm(compact, hash: hash, from: peer, isPulled: false)
        {
            held.add(form, hash)
        }
    }

    /// Reports the sender of a compact block that doesn't encode `block`, whose body is known to match its header. A
    /// sender must verify the body too, and encodes the form itself, so a mismatch is the sender's fault.
    private func judge(
        _ compact: CompactBlock, of peer: Peer, by block: Block, _ node: inout CapabilityContext<Self>
    ) {
        guard states[peer.connection] != nil, !compact.matches(block) else { return }
        node.report(.falseCompactBlock.detailed(in: "CompactBlock"), by: peer)
    }

    /// Checks all forms against a block whose body is known to be valid.
    func judge(_ partial: PartialBlock<CompactForm>, by block: Block, _ node: inout CapabilityContext<Self>) {
        for form in partial.forms { judge(form.compact, of: form.sender, by: block, &node) }
    }

    mutating func receivedTransactions(
        _ id: UInt64, _ list: EncodedList<Transaction>, from peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        assembly.receivedTransactions(
            id, count: list.count, bytes: list.payload.count, from: peer, now: node.now
        ) { () throws(WireError) in try list.decoded() }
        carryOutAssembly(&node)
    }

    mutating func receivedBlocks(
        _ id: UInt64, _ list: EncodedList<GossipBlock>, from peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        if let roundTrip = states[peer.connection]?.probe.end(id, now: node.now) {
            return mesh.measured(peer.connection, roundTrip: roundTrip)
        }
        let bytes = list.payload.count
        let request = assembly.takeResponse(id, bytes: bytes, from: peer, now: node.now)
        carryOutAssembly(&node)
        guard let (hash, sentAt) = request else { return }
        do throws(WireError) {
            guard list.count <= 1 else { throw .limitExceeded(limit: 1) }
            if let block = try list.decoded().first {
                guard block.block.hash == hash else { throw .ruleBroken }
                if let sentAt { node.credit(.usefulResponse, to: peer, bytes: bytes, latency: node.now - sentAt) }
                log.update(hash, number: block.block.number) { $0.copies += 1 }
                let partial = assembly.blockCame(hash, by: id)
                return take(block, from: [peer], bytes: bytes, origin: .init(partial: partial, form: nil), &node)
            }
            if sentAt != nil { node.report(.uselessResponse, by: peer) }
        } catch {
            node.report(error.offence.detailed("\(error)"), by: peer)
        }
        assembly.blockFailed(hash, by: id, of: peer, now: node.now)
        carryOutAssembly(&node)
    }

    mutating func receivedAnnouncements(
        _ blocks: [BlockID], from peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        guard states[peer.connection]?.announcements.take(Double(blocks.count), now: node.now) == true else {
            return node.report(.spam, by: peer)
        }
        probe(peer, &node)
        var near: [TopicMessageID] = []
        for block in blocks {
            let isFirst = log[block.hash] == nil
            log.update(block.hash, number: block.number) {
                $0.announced = $0.announced ?? node.now
                $0.announcements += 1
            }
            if limits.isNear(block.number, head: headNumber) {
                near.append(TopicMessageID(prefixOf: block.hash))
            } else if isFirst, !isKnown(block.hash) {
                node.emit(.announced(block.hash, number: block.number, from: peer))
            }
        }
        if !near.isEmpty {
            mesh.receivedHave(near, topic: Self.topic, from: peer.connection, now: node.now)
        }
    }

    /// Whether a block was checked, or is being checked. A block with a wrong body doesn't count, because the valid one
    /// may follow.
    func isKnown(_ hash: Hash32) -> Bool { seen.contains(hash) || held[hash] != nil }
}
