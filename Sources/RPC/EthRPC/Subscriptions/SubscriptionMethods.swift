import StarlingEthNode
import StarlingHTTP
package import StarlingJSONRPC

extension RPCMethod {
    /// The methods for subscriptions and polled filters.
    package static let ethSubscriptions: [RPCMethod] = [
        RPCMethod(
            "eth_subscribe", ["subject", "option?"],
            "Subscribes to `newHeads`, `logs` (with a filter), `newPendingTransactions` (full objects with `true`), "
                + "`transactionReceipts` or `syncing`, and returns the subscription id. WebSocket and IPC only."
        ) { (context, arguments) async throws(RPCError) in
            guard let call = context.stream else { throw .notificationsUnsupported }
            let subject: Subject = try Subject(arguments)
            let filter: LogFilter? = try await context.decode(for: .scan) { () throws(RPCError) in
                try subject.filter(argument: 1)
            }
            let id = try await context.subscriptions.reserve(
                subject, filter, bytes: context.caller.bytes, for: call.member)
            call.note(id)
            return .string(id)
        },
        RPCMethod("eth_unsubscribe", ["id"], "Cancels a subscription.") { (context, arguments) async throws(RPCError) in
            guard let call = context.stream else { throw .notificationsUnsupported }
            guard context.subscriptions.end(try arguments.text(0), of: call.member) else {
                throw .failed("subscription not found")
            }
            return true
        },
        RPCMethod(
            "eth_newFilter", ["filter"],
            "Creates a log filter for `eth_getFilterChanges`, and returns its id. A filter expires 5 minutes after its last poll."
        ) { (context, arguments) async throws(RPCError) in
            try await context.addFilter(.logs(arguments[0] ?? .object([])))
        },
        RPCMethod("eth_newBlockFilter", [], "Creates a filter for new block hashes.") {
            (context, _) async throws(RPCError) in
            try await context.addFilter(.newHeads)
        },
        RPCMethod(
            "eth_newPendingTransactionFilter", ["full?"],
            "Creates a filter for new pool transactions, as objects (`full`) or hashes."
        ) { (context, arguments) async throws(RPCError) in
            try await context.addFilter(.newPendingTransactions(isFull: try arguments.flag(0)))
        },
        RPCMethod(
            "eth_getFilterChanges", ["id"],
            "Returns a filter's changes since the last poll. Logs removed by a reorg are returned again with `removed` set.",
            .write { (context, arguments) async throws(RPCError) in
                try await context.filters.poll(try arguments.text(0)) { (filter) async throws(RPCError) in
                    try await context.changes(filter)
                }
            }),
        RPCMethod(
            "eth_getFilterLogs", ["id"], "Returns all logs that match a filter, like `eth_getLogs`.",
            .write { (context, arguments) async throws(RPCError) in
                guard let filter = try context.filters.find(try arguments.text(0)).filter else {
                    throw .failed("filter not found")
                }
                return try await context.complete { (chain) throws(RPCError) in try LogScan(filter, chain) }.text
            }),
        RPCMethod("eth_uninstallFilter", ["id"], "Removes a filter, and returns whether it existed.") {
            (context, arguments) async throws(RPCError) in
            .bool(context.filters.remove(try arguments.text(0)))
        },
    ]
}

extension RPCContext {
    fileprivate func addFilter(_ subject: Subject) async throws(RPCError) -> JSON {
        let filter = try await decode(for: .scan) { () throws(RPCError) in try subject.filter(argument: 0) }
        let place = try await subscriptions.place(of: subject.feed)
        return .string(
            try filters.add(PolledFilter(subject: subject, filter: filter, place: place, caller: caller)))
    }

    /// Returns a filter's changes since its last poll, and its new position.
    fileprivate func changes(_ filter: PolledFilter) async throws(RPCError) -> (text: [UInt8], place: Place) {
        switch filter.place {
        case .block(let trail):
            let start = ChangeScan(filter.filter, after: trail, node.development?.rewinds)
            let scan = try await complete { _ in start }
            return (scan.text, .block(scan.trail))
        case .transaction(let count):
            let ready = await node.readyTransactions(after: count)
            guard ready.isComplete(after: count) else {
                throw .failed("the filter has missed transactions: create a new one, and poll it more often")
            }
            let isFull = filter.subject == .newPendingTransactions(isFull: true)
            let texts =
                isFull
                ? try await subscriptions.wholeTransactions(ready.hashes) : ready.hashes.map { JSON.data($0).encoded }
            let text = [UInt8(ascii: "[")] + texts.joined(separator: [UInt8(ascii: ",")]) + [UInt8(ascii: "]")]
            return (text, .transaction(ready.count))
        case .sync: return (Array("[]".utf8), filter.place)
        }
    }
}

extension RPCError {
    fileprivate static let notificationsUnsupported = RPCError(code: -32601, message: "notifications not supported")
}
