package import StarlingBlocks
package import StarlingDevP2P
package import StarlingPrimitives
package import StarlingSansIO
import StarlingTopics

// Input from the owner.
extension BlockGossip {
    /// Records transactions that have just entered the pool: other nodes may not have them yet.
    package mutating func noteFresh(_ transactions: [Hash32], now: Instant) {
        for hash in transactions { fresh.insert(hash, now: now) }
    }

    /// Publishes a block that this node has imported, so its body has been checked here. A held copy that is still
    /// unchecked may have another body, and is replaced.
    ///
    /// - Parameter isOwn: whether this node has produced the block. Then it goes to all peers, otherwise to the mesh.
    package mutating func publish(
        _ block: Block, totalDifficulty: UInt256, isOwn: Bool = true, _ node: inout CapabilityContext<Self>
    ) {
        let hash = block.hash
        if held[hash]?.isPushed == true { return accepted(hash, &node) }
        hold(GossipBlock(block: block, totalDifficulty: totalDifficulty), &node)
        held.setPushed(hash)
        held.setAccepted(hash)
        log.update(hash, number: block.number) { $0.accepted = node.now }
        let id = TopicMessageID(prefixOf: hash)
        let bytes = held[hash]?.compactBytes ?? 0
        if isOwn {
            mesh.publish(id, bytes: bytes, topic: Self.topic, now: node.now)
        } else {
            mesh.relay(id, bytes: bytes, topic: Self.topic, isAnnounced: true, now: node.now)
        }
        carryOut(&node)
    }

    /// Holds a block whose body is known to be valid, in place of any unchecked copy, and checks its forms against it.
    mutating func hold(_ block: GossipBlock, _ node: inout CapabilityContext<Self>) {
        let hash: Hash32 = block.block.hash
        let forms = [held.remove(hash)?.origin?.partial, assembly.take(hash)].compactMap { $0 }
        seen.insert(hash, now: node.now)
        for partial in forms { judge(partial, by: block.block, &node) }
        held.insert(block, from: [])
        log.update(hash, number: block.block.number) { $0.received = $0.received ?? node.now }
    }

    /// Relays a block that was emitted as an event, after its header, seal and body roots were checked and its parent
    /// is known. Peers get it before it is executed, which saves one execution time per hop.
    package mutating func verified(_ hash: Hash32, _ node: inout CapabilityContext<Self>) {
        guard let block = held[hash], !block.isPushed else { return }
        held.setPushed(hash)
        seen.insert(hash, now: node.now)
        if let partial = held.takeForms(hash) {
            if let lack = partial.lack(of: block.block.block) { demand.note(lack) }
            judge(partial, by: block.block.block, &node)
        }
        mesh.relay(
            TopicMessageID(prefixOf: hash), bytes: block.compactBytes, topic: Self.topic, isAnnounced: false,
            now: node.now)
        carryOut(&node)
    }

    /// Announces a block after its import: peers outside the mesh may then request it.
    package mutating func accepted(_ hash: Hash32, _ node: inout CapabilityContext<Self>) {
        guard let block = held[hash], !block.isAccepted, !block.isRejected else { return }
        verified(hash, &node)
        held.setAccepted(hash)
        log.update(hash, number: block.block.block.number) { $0.accepted = node.now }
        mesh.announce(TopicMessageID(prefixOf: hash))
        carryOut(&node)
    }

    /// Handles a block whose body doesn't match its header.
    ///
    /// If the block was assembled, the assembly may be at fault. The next form is used, or else the whole block is
    /// requested from a peer that sent a form; the valid block then shows which forms were wrong. If the block arrived
    /// whole, its sender has forged the body and is reported. Other peers that sent the same header aren't.
    package mutating func bodyMismatched(_ hash: Hash32, _ node: inout CapabilityContext<Self>) {
        guard let block = held.removeUnrelayed(hash) else { return }
        mesh.lost(TopicMessageID(prefixOf: hash), now: node.now)
        if block.origin?.form == nil, let liar = block.senders.first, states[liar.connection] != nil {
            // The block arrived in a response: its sender has chosen every byte.
            node.report(.invalidResponse.detailed("the body doesn't match the header", in: "Blocks"), by: liar)
        }
        if var partial = block.origin?.partial {
            if let form = block.origin?.form { partial.refute(form) }
            partial.removeForms { states[$0.connection] == nil }
            // Forms have arrived in the meantime.
            if partial.hasNew { node.emit(.assemble(hash)) }
            assembly.resume(partial, now: node.now)
        }
        carryOut(&node)
    }

    /// Removes an invalid block, and reports the peers that sent it.
    ///
    /// - Parameters:
    ///   - offence: `.invalidHeader` or `.invalidBlock` for a fault that honest peers find before they relay; nil for
    ///     one that only the execution shows, because honest peers relay before it.
    ///   - peer: a peer that is known to have sent the block, even if the block is no longer held.
    package mutating func blockRejected(
        _ hash: Hash32, offence: Offence?, from peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        let senders = held[hash]?.senders ?? []
        // Peers that this node has announced it to may still request it, and would blame this node for no response.
        if offence == nil, held[hash]?.isPushed == true { held.setRejected(hash) } else { held.remove(hash) }
        seen.insert(hash, now: node.now)
        mesh.validated(TopicMessageID(prefixOf: hash), offence == nil ? .ignore : .reject, isReported: false)
        carryOut(&node)
        guard let offence else { return }
        for peer in senders.contains(peer) ? senders : [peer] + senders where states[peer.connection] != nil {
            node.report(offence.detailed("block \(hash) is invalid", in: "CompactBlock"), by: peer)
        }
    }

    /// Announces a block to peers that may have missed it, if this node can serve it. They may then request it.
    package func announce(
        _ block: BlockID, to peers: [Peer], _ node: inout CapabilityContext<Self>
    ) {
        let isCached = mesh.isAccepted(TopicMessageID(prefixOf: block.hash))
        guard isCached, held[block.hash]?.isAccepted == true else { return }
        node.broadcast(.newBlockHashes([block]), to: peers.filter { states[$0.connection] != nil })
    }

    /// Drops a block that was emitted as an event and won't be relayed, so that it can't be relayed or served unchecked
    /// later.
    ///
    /// - Parameter isForGood: whether other copies of the block are to be ignored as well.
    package mutating func forget(_ hash: Hash32, isForGood: Bool, _ node: inout CapabilityContext<Self>) {
        if isForGood { seen.insert(hash, now: node.now) }
        guard held.removeUnrelayed(hash) != nil else { return }
        let id = TopicMessageID(prefixOf: hash)
        if isForGood { mesh.validated(id, .ignore) } else { mesh.lost(id, now: node.now) }
        carryOut(&node)
    }

    /// The compact form of a block, built once. It prefills the transactions that this node itself lacked and those too
    /// new to be everywhere, and adds repair symbols for the others.
    mutating func compact(_ held: HeldBlocks.Held, _ node: inout CapabilityContext<Self>) -> CompactBlock {
        if let compact = held.compact { return compact }
        let block = held.block.block
        let prefilled: [Int] = limits.prefilled(in: block, brought: Set(held.brought), fresh: fresh)
        let compact = CompactBlock(
            block, totalDifficulty: held.block.totalDifficulty, nonce: node.random.next(), prefilled: prefilled,
            demand: block.isAmong(proposed) || block.hasLargeTransactions ? nil : demand)
        self.held.setCompact(compact, block.hash)
        return compact
    }
}

extension Block {
    /// Whether transactions average more than 16 KiB. Repair symbols in every copy would then cost more than a request.
    fileprivate var hasLargeTransactions: Bool {
        transactions.reduce(0) { $0 + $1.size } > transactions.count * (16 << 10)
    }
}
