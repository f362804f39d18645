package import StarlingBlocks
import StarlingEthNode
package import StarlingFaults
package import StarlingSansIO

/// A sans-IO model of the beacon chain, with a consensus client for each node.
///
/// A cluster performs its calls over the Engine API, and the simulator performs them in virtual time. `Body` is the
/// caller's representation of an execution payload.
///
/// There are no attestations. A block justifies a checkpoint if its proposer can reach two thirds of the validators, and their
/// nodes have executed that checkpoint. This finalizes the previous one.
///
/// It persists nothing, and starts from the best head among the execution clients. Times are Unix times.
package struct BeaconChain<Body: Sendable>: Sendable {
    package struct Call: Sendable {
        let id: Int
        package let node: String
        package let request: BeaconRequest<Body>
    }

    private typealias Block = BeaconBlock<Body>
    private typealias Client = BeaconClient<Body>

    private static var retryDelay: Duration { .milliseconds(250) }
    private static var stallSlots: UInt64 { 3 * SlotSchedule.slotsPerEpoch }
    /// How long the first proposal waits for a silent node, which may have the best head.
    private static var startupPatience: Duration { .seconds(30) }

    private let schedule: SlotSchedule
    private let startedAt: Instant
    private var network: BeaconNetwork = .init([], faults: [])
    /// In the order of `network.nodes`.
    private var clients: [Client] = []
    private var tree: BeaconTree<Body> = .init()
    /// The newest checkpoints of any branch; nil before the first proposal.
    private var newest: Checkpoints?
    /// The last slot that has been assigned a proposer.
    private var slot: UInt64 = 0
    /// The number of slots since `newest` has changed.
    private var unjustifiedSlots: UInt64 = 0
    private var now: Instant
    private var callCount: Int = 0
    private var events: [BeaconEvent] = []

    package init(_ schedule: SlotSchedule, now: Instant) {
        self.schedule = schedule
        self.now = now
        startedAt = now
    }

    /// The time at which to call `takeCalls` again if no other input arrives.
    package var deadline: Instant {
        let start = schedule.start(of: slot)
        let next = start > now ? start : schedule.start(of: slot + 1) + schedule.buildTime * -1
        return clients.compactMap(\.deadline).reduce(next, min)
    }

    package mutating func takeEvents() -> [BeaconEvent] { exchange(&events, with: []) }

    /// Replaces the nodes and the faults. Nodes are recognized by their names.
    package mutating func update(_ new: BeaconNetwork, now: Instant) {
        guard new != network else { return }
        self.now = now
        let positions = Dictionary(uniqueKeysWithValues: network.nodes.enumerated().map { ($1.name, $0) })
        clients = new.nodes.map { node in
            guard let position = positions[node.name] else { return Client() }
            var client = clients[position]
            if network.nodes[position].incarnation != node.incarnation { (client.session, client.call) = (nil, nil) }
            return client
        }
        network = new
        exchangeHeads()
    }

    /// Advances the time, and returns the calls to make. Pass the result of each to `complete`.
    package mutating func takeCalls(now: Instant) -> [Call] {
        self.now = now
        let due = schedule.slot(at: (now + schedule.buildTime).unixSeconds)
        if due > slot { begin(due) }
        var calls: [Call] = []
        for (index, node) in network.nodes.enumerated() {
            clients[index].advance(to: now)
            guard node.isOnline, clients[index].call == nil, clients[index].retryAt == nil,
                clients[index].session == nil || hasStarted,
                let operation = clients[index].nextOperation(tree) ?? proposal(of: index)
            else { continue }
            callCount += 1
            clients[index].call = (callCount, operation)
            calls.append(Call(id: callCount, node: node.name, request: operation.request))
        }
        return calls
    }

    /// Handles the result of a call. It is ignored if the node has restarted since.
    package mutating func complete(_ call: Call, with response: BeaconResponse<Body>, now: Instant) {
        guard let index = clients.firstIndex(where: { $0.call?.id == call.id }),
            let operation = clients[index].call.take()?.operation
        else { return }
        self.now = now
        switch (operation, response) {
        case (_, .unanswered): reset(index, nil)
        case (_, .rejected(let why)): reset(index, .rejected(node: call.node, "\(operation): \(why)"))
        case (_, .failed(let why)): reset(index, .failed(node: call.node, "\(operation): \(why)"))
        case (.readHead, .head(let id, let timestamp, let checkpoints)):
            connect(index, at: Block(id: id, timestamp: timestamp, checkpoints: checkpoints))
        case (.choose(let block, let attributes), _): chose(block, attributes, response, at: index)
        case (.fetch(let prepared), .built(let hash, let body, let bytes)):
            let parent = prepared.parent
            let block = Block(
                id: BlockID(number: parent.id.number + 1, hash: hash), timestamp: prepared.attributes.timestamp,
                checkpoints: parent.checkpoints, payload: (parent.id.hash, body, bytes), weight: parent.weight)
            clients[index].session?.queue = [.verify(block, body)]
        // Without its session, the block was built on a head that has been orphaned since.
        case (.verify(let block, _), .valid): if clients[index].session != nil { publish(block, by: index) }
        case (.verify, _): miss(index, "which couldn't import its block")
        case (.deliver, _): break
        case (.readHead, _), (.fetch, _): reset(index, .failed(node: call.node, "\(operation): unexpected response"))
        }
    }

    /// Abandons a block and its descendants, as if all validators had attested to its parent instead.
    package mutating func orphan(_ id: BlockID, now: Instant) throws(Misstatement) {
        let heads = clients.compactMap(\.head)
        guard let newest, var parent = tree[id.hash]?.payload.flatMap({ tree[$0.parent] }) else {
            throw Misstatement("block \(id.number) is from before the cluster started; choose a smaller depth")
        }
        guard tree.isAncestor(newest.safe, of: parent) else {
            throw Misstatement(
                "block \(newest.safe.number) is safe (justified); wait for more blocks, or choose a smaller depth")
        }
        self.now = now
        parent.checkpoints = newest
        parent.weight = (heads.map(\.weight).max() ?? 0) + 1
        tree.add(parent)
        for index in clients.indices {
            clients[index].adopt(parent)
            // This abandons a block that is being built on the old head. A call in progress must still finish before the
            // next one, because it may select the old head.
            clients[index].session = nil
        }
    }

    // MARK: Following

    private var hasStarted: Bool {
        newest != nil || now >= startedAt + Self.startupPatience
            || zip(network.nodes, clients).allSatisfy { !$0.isOnline || $1.session != nil }
    }

    private mutating func connect(_ index: Int, at reported: Block) {
        if newest == nil {
            tree.add(reported)
            clients[index].adopt(reported)
            exchangeHeads()
        }
        // A new or wiped node syncs from its peers, as on a public network.
        let delivered = reported.id.number == 0 ? nil : tree[reported.id.hash]
        clients[index].session = Client.Session(delivered: delivered, safe: reported.checkpoints.safe.number)
    }

    private mutating func chose(
        _ block: Block, _ attributes: PayloadAttributes?, _ response: BeaconResponse<Body>, at index: Int
    ) {
        clients[index].session?.chosen = block.id.hash
        clients[index].session?.safe = block.checkpoints.safe.number
        if case .valid = response { clients[index].session?.validated = block }
        guard let attributes else { return }
        guard case .valid(let id?) = response else { return miss(index, "which is syncing") }
        clients[index].session?.prepared = Client.Prepared(id: id, parent: block, attributes: attributes)
    }

    private mutating func reset(_ index: Int, _ error: BeaconEvent?) {
        clients[index].session = nil
        clients[index].retryAt = now + Self.retryDelay
        guard let error, exchange(&clients[index].lastError, with: error) != error else { return }
        events.append(error)
    }

    /// Gossips each node's head, which heals a fork once its sides can reach each other.
    private mutating func exchangeHeads() {
        var rest = clients.indices.filter { network.nodes[$0].isOnline && clients[$0].head != nil }
        while let head = rest.first.flatMap({ clients[$0].head }) {
            let holders = rest.filter { clients[$0].head?.id == head.id }
            rest.removeAll { clients[$0].head?.id == head.id }
            gossip(head, network.delays(from: holders, bytes: head.payload?.bytes ?? 0))
        }
    }

    private mutating func gossip(_ block: Block, _ delays: [Double]) {
        for (index, delay) in delays.enumerated() where delay.isFinite {
            clients[index].expect(block, at: now + .seconds(delay))
        }
    }

    // MARK: Proposing

    private mutating func begin(_ next: UInt64) {
        slot = next
        if let newest {
            unjustifiedSlots += 1
            if unjustifiedSlots == Self.stallSlots { events.append(.finalityStalled(at: newest.finalized.number)) }
        }
        exchangeHeads()
        let isStarting = !hasStarted
        for index in clients.indices {
            // Otherwise two overdue proposers would compete for the first block.
            if isStarting { clients[index].duty = nil }
            // A busy proposer gets one more slot. Its late block may cause a reorganization.
            if clients[index].duty ?? slot < slot - 1 { miss(index, "which didn't respond in time") }
            // Consensus clients repeat their fork choice in every slot.
            clients[index].session?.chosen = nil
        }
        // The first block doesn't wait for a validator that is offline.
        let validators = network.validators.filter { newest != nil || network.nodes[$0].isOnline }
        guard !validators.isEmpty else { return }
        let proposer = validators[Int(slot % UInt64(validators.count))]
        miss(proposer, "which didn't respond in time")
        clients[proposer].duty = slot
        if !network.nodes[proposer].isOnline { miss(proposer, "which is offline") }
        if newest != nil, schedule.isSkipped(slot) { miss(proposer, "at random") }
    }

    private mutating func miss(_ index: Int, _ reason: String) {
        guard let slot = clients[index].duty.take() else { return }
        events.append(.missed(slot: slot, node: network.nodes[index].name, reason: reason))
    }

    /// Returns the next operation of a node's proposal, if one is due.
    private mutating func proposal(of index: Int) -> Client.Operation? {
        guard let slot = clients[index].duty, let head = clients[index].head,
            let address = network.nodes[index].validator
        else { return nil }
        let start = schedule.start(of: slot)
        guard head.timestamp < start.unixSeconds else {
            miss(index, "whose head isn't older than the slot")
            return nil
        }
        if let prepared = clients[index].session?.prepared, prepared.parent.id == head.id,
            prepared.attributes.timestamp == start.unixSeconds
        {
            return now >= start ? .fetch(prepared) : nil
        }
        let validators = network.nodes.compactMap(\.validator)
        return .choose(
            head, schedule.attributes(slot: slot, parent: head.id, proposer: address, validators: validators))
    }

    private mutating func publish(_ built: Block, by index: Int) {
        var block = built
        let slot = schedule.slot(at: block.timestamp)
        let delays = network.delays(from: [index], bytes: block.payload?.bytes ?? 0)
        let voters = network.validators.filter { delays[$0].isFinite }
        block.weight += voters.count
        block.checkpoints = justify(in: block, voters: voters) ?? block.checkpoints
        if newest.map({ block.checkpoints.safe.number > $0.safe.number }) ?? true {
            if unjustifiedSlots >= Self.stallSlots {
                events.append(.finalityResumed(at: block.checkpoints.finalized.number))
            }
            newest = block.checkpoints
            unjustifiedSlots = 0
        }
        tree.add(block)
        gossip(block, delays)
        clients[index].adopt(block)
        clients[index].session?.delivered = block
        if clients[index].duty == slot { clients[index].duty = nil }
        events.append(.proposed(slot: slot, node: network.nodes[index].name, block.id, block.checkpoints))
    }

    /// Returns the checkpoints of a new block; nil if it keeps those of its parent.
    private func justify(in block: Block, voters: [Int]) -> Checkpoints? {
        let limit = schedule.checkpointSlot(for: schedule.slot(at: block.timestamp))
        guard let newest, let target = tree.chain(of: block).first(where: { schedule.slot(at: $0.timestamp) <= limit }),
            target.id.number >= newest.safe.number,
            // In place of the slashing conditions: no vote may conflict with a justified block.
            block.checkpoints.safe == newest.safe || tree.isAncestor(newest.safe, of: target)
        else { return nil }
        let votes = voters.count { clients[$0].session?.validated.map { tree.isAncestor(target.id, of: $0) } ?? false }
        guard 3 * votes >= 2 * network.validators.count else { return nil }
        return target.id == newest.safe ? newest : Checkpoints(safe: target.id, finalized: newest.safe)
    }
}
