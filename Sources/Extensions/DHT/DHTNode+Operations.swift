import StarlingBencode
import StarlingDevP2P

// Runs lookups and writes.
extension DHTNode {
    mutating func startTasks(_ context: inout DHTContext) {
        while phase == .running, let task = queue.pop(now: context.now) { start(task, &context) }
    }

    mutating func start(_ task: DHTTask, _ context: inout DHTContext) {
        var operation: DHTOperation = DHTOperation(task, table: table)
        if task.heir == nil { operation.consider(server.items[task.key], isVerified: true) }
        if task.goal == .findProviders {
            operation.add(providers: server.providers.providers(of: task.key, now: context.now))
        }
        operationCount += 1
        advance(operation, id: operationCount, &context)
    }

    /// Passes the end of a query to its operation, unless that has finished without it.
    mutating func report(
        _ purpose: Transactions.Purpose, _ message: KRPCMessage?, to id: UInt64, _ context: inout DHTContext
    ) {
        guard var operation = operations.removeValue(forKey: id) else { return }
        if case .lookup(_, let contact) = purpose {
            if operation.pendingWrites == nil { operation.ended(contact, response: message) }
        } else {
            operation.pendingWrites? -= 1
            if message?.sender != nil { operation.storedCount += 1 }
            if case .error(let code) = message?.kind { operation.errorCode = code }
        }
        advance(operation, id: id, &context)
    }

    private mutating func advance(_ operation: consuming DHTOperation, id: UInt64, _ context: inout DHTContext) {
        if operation.pendingWrites == nil, operation.isLookupFinished {
            let writes: [DHTOperation.Write] = operation.startWriting(isFullNode: !options.isReadOnly)
            operation.pendingWrites = writes.count
            for (endpoint, method, body) in writes {
                transactions.send(method, body, to: endpoint, for: .write(operation: id), &context)
            }
        }
        while operation.pendingWrites == nil, let contact = operation.next() {
            let (method, body): (String, KRPCBody) = operation.query
            transactions.send(method, body, to: contact.endpoint, for: .lookup(operation: id, contact), &context)
        }
        if operation.pendingWrites == 0 { finish(operation, &context) } else { operations[id] = operation }
    }

    private mutating func finish(_ operation: DHTOperation, _ context: inout DHTContext) {
        let task: DHTTask = operation.task
        if task.origin == .join { phase = .running } else { queue.ended(task) }
        if task.origin == .join || task.origin == .refresh, !options.isReadOnly {
            for bucket in table.sparseBuckets {
                let key: Hash20 = table.localID.randomID(sharing: bucket, using: &context.random)
                queue.append(DHTTask(key: key, goal: .findNodes, origin: .maintenance))
            }
        }
        let isStoredHere: Bool = keepResult(of: operation, &context)
        guard let request = task.request else { return }
        // The first node of a network has nobody to ask.
        let mayBeAlone: Bool = !options.isReadOnly && options.bootstrap.isEmpty && table.entries.isEmpty
        context.events.append(
            .completed(request: request, operation.result(isStoredHere: isStoredHere, mayBeAlone: mayBeAlone)))
    }

    /// Updates our own copy after a write, and returns whether this node is one of the record's holders.
    private mutating func keepResult(of operation: DHTOperation, _ context: inout DHTContext) -> Bool {
        let task: DHTTask = operation.task
        guard let item = operation.hasConflict ? operation.found : task.item else { return operation.isHolder }
        publications.update(after: task, to: item)
        guard operation.isHolder, task.heir == nil else {
            let isRedundant: Bool = operation.storedCount == RoutingTable.bucketSize || operation.hasConflict
            if task.origin == .replication, isRedundant { server.items.remove(task.key) }
            return false
        }
        return (try? server.items.put(item, cas: nil, from: ItemStore.local, &context)) != nil
    }
}
