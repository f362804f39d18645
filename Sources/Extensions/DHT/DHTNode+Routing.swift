import StarlingBencode
import StarlingDevP2P
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

// Joins the network, and maintains the routing table and the replicas.
extension DHTNode {
    mutating func maintain(_ context: inout DHTContext) {
        if maintenance.isRefreshDue(now: context.now) { refresh(&context) }
        if maintenance.popCheck(&context) { checkOldestNode(&context) }
        while let tasks = publications.popDue(&context) { for task in tasks { queue.append(task) } }
        while options.replicates, let item = server.items.popDue(&context) {
            queue.append(DHTTask(key: item.key, goal: .put(item, cas: nil), origin: .replication))
        }
    }

    /// Looks up our own ID. It also pings absent bootstrap and lost nodes, which heals outages and partitions.
    mutating func refresh(_ context: inout DHTContext) {
        let hasFewNodes: Bool = table.entries.count < RoutingTable.bucketSize
        maintenance.refreshed(hasFewNodes: hasFewNodes, &context)
        guard phase == .running else { return }
        let lost: [Endpoint] = hasFewNodes ? table.lost : []
        let known: [Endpoint] = options.bootstrap + lost.filter { !options.bootstrap.contains($0) }
        ping(bootstrapNodes: known.filter { table[$0] == nil }, &context)
        if !table.entries.isEmpty { queue.append(DHTTask(key: table.localID, goal: .findNodes, origin: .refresh)) }
    }

    mutating func ping(bootstrapNodes: [Endpoint], _ context: inout DHTContext) {
        if phase == .running, table.entries.isEmpty, !bootstrapNodes.isEmpty { phase = .contacting }
        pendingBootstrapPings += bootstrapNodes.count
        for endpoint in bootstrapNodes {
            transactions.send(
                "ping", KRPCBody(["id": .bytes(table.localID.bytes)]), to: endpoint, for: .bootstrap, &context)
        }
    }

    /// Pings a node if the routing table has a place for it. Only a response proves its address.
    mutating func verify(_ contact: DHTContact, _ context: inout DHTContext) {
        guard table.wants(contact) else { return }
        let body: KRPCBody = KRPCBody(["id": .bytes(table.localID.bytes)])
        transactions.send("ping", body, to: contact.endpoint, for: .verification, &context)
    }

    /// Handles the response or error that ends a query, or its timeout if `message` is nil.
    mutating func ended(_ query: Transactions.Query, with message: KRPCMessage?, _ context: inout DHTContext) {
        if let id = message?.sender {
            let contact: DHTContact = DHTContact(id: id, endpoint: query.endpoint)
            if table.responded(contact, reportedIP: message?.reportedIP, now: context.now) { added(contact, &context) }
        } else if query.evicts(after: message), let contact = table.timedOut(query.endpoint, since: query.start) {
            if table.entries.count < RoutingTable.bucketSize { maintenance.reset(&context) }
            if maintenance.allowsScan(now: context.now) { handOver(after: contact, hasJoined: false) }
        }
        switch query.purpose {
        case .verification: break
        case .bootstrap:
            // Clusters give all nodes the same list, which includes the first node itself.
            if message?.sender == table.localID { options.bootstrap.removeAll { $0 == query.endpoint } }
            pendingBootstrapPings -= 1
            if phase == .contacting, pendingBootstrapPings == 0 { phase = .running }
        case .livenessCheck:
            let named: [DHTContact] = (message?.nodes ?? []).filter {
                table.wants($0) && RelayRules.mayName($0.endpoint.ip, port: $0.endpoint.port, from: query.endpoint.ip)
            }
            for contact in named.prefix(2) { verify(contact, &context) }
        case .lookup(let id, _), .write(let id): report(query.purpose, message, to: id, &context)
        }
    }

    private mutating func added(_ contact: DHTContact, _ context: inout DHTContext) {
        if table.entries.count == 1, phase != .joining {
            phase = .joining
            maintenance.reset(&context)
            start(DHTTask(key: table.localID, goal: .findNodes, origin: .join), &context)
        }
        guard maintenance.allowsScan(now: context.now) else { return }
        // In a small network, or after an outage, each new node should have all our records.
        if table.entries.count < RoutingTable.bucketSize {
            publications.advance(to: context.now + MaintenanceSchedule.firstRefreshInterval)
        }
        handOver(after: contact, hasJoined: true)
    }

    private mutating func handOver(after changed: DHTContact, hasJoined: Bool) {
        guard options.replicates else { return }
        let tasks: [DHTTask] = server.items.keys.compactMap { key in
            guard let heir = table.heir(of: key, after: changed, hasJoined: hasJoined), let item = server.items[key]
            else { return nil }
            return DHTTask(key: key, goal: .put(item, cas: nil), origin: .handover(heir))
        }
        for task in tasks.sorted(by: { $0.key < $1.key }) { queue.append(task) }
    }

    /// The check asks for nodes of the same bucket, which replace those that have left.
    private mutating func checkOldestNode(_ context: inout DHTContext) {
        server.providers.removeExpired(now: context.now)
        guard let oldest = table.entries.min(by: { $0.lastResponse < $1.lastResponse }),
            oldest.lastResponse + MaintenanceSchedule.freshness <= context.now
        else { return }
        let target: Hash20 = table.localID.randomID(sharing: oldest.bucket, using: &context.random)
        let body: KRPCBody = KRPCBody(["id": .bytes(table.localID.bytes), "target": .bytes(target.bytes)])
        transactions.send("find_node", body, to: oldest.contact.endpoint, for: .livenessCheck, &context)
    }
}
