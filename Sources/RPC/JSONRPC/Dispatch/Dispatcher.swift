package import StarlingHTTP
package import StarlingPrimitives

/// Dispatches the body of an HTTP request or a WebSocket message: one call, or a batch of calls.
///
/// Dispatch starts on the connection's event loop. A database read moves to a worker thread and back. Consecutive reads
/// in a batch make that trip together.
package final class Dispatcher: Sendable {
    /// The maximum size of a request that is parsed on the event loop. That takes less than a millisecond.
    private static let maxBytesOnLoop: Int = 32 << 10
    /// The maximum number of calls in one `RPCMethod.Body.together` group. A disconnect can't cancel a running group.
    private static let maxTogether: Int = 512
    /// The response bytes reserved for each call of such a group, excluding its ID.
    private static let bytesTogether: Int = 512

    package let context: RPCContext
    /// The enabled methods by name.
    private let methods: [String: RPCMethod]
    private let unavailable: [String: RPCError]
    /// Nil unless a method `isOrdered`.
    private let order: RequestOrder?

    /// - Parameter unavailable: the errors for methods that exist but aren't enabled, by name.
    package init(context: RPCContext, unavailable: [String: RPCError]) {
        (self.context, self.unavailable) = (context, unavailable)
        methods = Dictionary(context.methods.map { ($0.name, $0) }) { first, _ in first }
        order = context.methods.contains(where: \.isOrdered) ? RequestOrder() : nil
    }

    /// A dispatcher that lacks the control methods.
    package var readOnly: Dispatcher {
        var reading = context
        reading.methods.removeAll(where: \.isControl)
        let refusals = context.methods.filter(\.isControl).map { ($0.name, RPCError.controlMethod($0.name)) }
        return Dispatcher(context: reading, unavailable: unavailable.merging(refusals) { $1 })
    }

    /// Returns the response; nil for notifications, which get none, and for a client that has disconnected.
    ///
    /// - Parameter stream: records new subscriptions on a persistent connection; nil for HTTP.
    package func answer(to body: [UInt8], for client: IPAddress, stream: StreamCall? = nil) async -> RPCResponse? {
        let context: RPCContext = context.for(Caller(client: client, bytes: body.count), on: stream)
        // Before parsing, during which a small request could overtake a large one.
        let ticket: RequestOrder.Ticket? = order?.enter()
        defer { if let ticket { order?.leave(ticket) } }
        do throws(RPCError) {
            guard body.count > Self.maxBytesOnLoop else {
                return try await answer(try Self.parse(body), ticket: ticket, context)
            }
            return try await ServerLoop.leave { () async throws(RPCError) in
                // Engine API payloads are parsed on the lookup threads, so that they don't queue behind scans.
                let request: JSON = try await context.readCancellably(context.isEnginePort ? .lookup : .scan) {
                    (_, isOver) throws(RPCError) in
                    try Self.parse(body, isCancelled: isOver)
                }
                return try await answer(request, ticket: ticket, context)
            }
        } catch {
            return RPCResponse(error)
        }
    }

    private static func parse(_ body: [UInt8], isCancelled: (@Sendable () -> Bool)? = nil) throws(RPCError) -> JSON {
        var options: JSONReader.Options = JSONReader.Options()
        options.isCancelled = isCancelled
        do throws(JSONError) { return try JSONReader.read(body, options: options) } catch { throw .parseError }
    }

    /// Waits for the earlier requests if this one calls an ordered method. Otherwise no later request waits for it.
    ///
    /// - Returns: false if the client has disconnected meanwhile.
    private func takeTurn(_ ticket: RequestOrder.Ticket, of request: JSON) async -> Bool {
        let names = (request.array ?? [request]).lazy.compactMap { $0["method"]?.string }
        if names.contains(where: { methods[$0]?.isOrdered == true }) { return await order?.waitForTurn(ticket) ?? true }
        order?.leave(ticket)
        return true
    }

    private func answer(
        _ request: JSON, ticket: RequestOrder.Ticket?, _ context: RPCContext
    ) async throws(RPCError) -> RPCResponse? {
        if let ticket, await !takeTurn(ticket, of: request) { return nil }
        var response: RPCResponse = RPCResponse(isBatch: request.array != nil)
        guard let calls = request.array else {
            await answer(call: request, context, into: &response)
            return response.isEmpty ? nil : response
        }
        guard !calls.isEmpty else { throw .invalidRequest("empty batch") }
        guard calls.count <= context.options.maxBatchCount else { throw .invalidRequest("batch too large") }
        var rest: ArraySlice<JSON> = calls[...]
        let deadline: ContinuousClock.Instant = .now + context.options.workLimits.batchTime
        while let call = rest.first {
            guard !Task.isCancelled else { return nil }
            var count: Int = 0
            if capacity(of: response) < 0 {
                response.append(.failure(.responseTooLarge), id: call["id"])
            } else if .now > deadline {
                response.append(.failure(.timedOut), id: call["id"])
            } else {
                count = await answerReads(rest, context, until: deadline, into: &response)
                if count == 0 { count = await answerTogether(rest, context, into: &response) }
                if count == 0 { await answer(call: call, context, into: &response) }
            }
            rest.removeFirst(max(1, count))
        }
        return response.isEmpty ? nil : response
    }

    /// The bytes left before the response size limit. Once it is negative, the rest of a batch isn't executed.
    private func capacity(of response: RPCResponse) -> Int { context.options.maxResponseBytes - response.byteCount }

    /// Returns a call's parts; nil unless it is a well-formed call of an enabled method.
    private func check(_ call: JSON) -> (id: JSON?, method: RPCMethod, arguments: RPCArguments)? {
        guard let request = try? RPCRequest(call), let method = methods[request.method],
            let arguments = try? RPCArguments(request.parameters, of: method)
        else { return nil }
        return (request.id, method, arguments)
    }

    /// Runs the leading `BlockingCall`s of a batch, as long as they need the same kind of worker thread.
    ///
    /// - Returns: the number of calls answered.
    private func answerReads(
        _ calls: ArraySlice<JSON>, _ context: RPCContext, until deadline: ContinuousClock.Instant,
        into response: inout RPCResponse
    ) async -> Int {
        var (reads, labels): ([BlockingCall], [(id: JSON?, name: String)]) = ([], [])
        for call in calls {
            guard let (id, method, arguments) = check(call), let read = method.blockingCall(arguments, context),
                read.batchWork == (reads.first ?? read).batchWork
            else { break }
            reads.append(read)
            labels.append((id, method.name))
        }
        var count: Int = 0
        while count < reads.count, capacity(of: response) >= 0, !Task.isCancelled, count == 0 || .now <= deadline {
            for result in await context.run(reads[count...], capacity: capacity(of: response), isLong: count > 0) {
                guard capacity(of: response) >= 0 else { break }
                add(result, of: labels[count].name, id: labels[count].id, to: &response)
                count += 1
            }
        }
        return count
    }

    /// Runs the leading calls as one group, as long as they call the same `together` method and their responses fit.
    ///
    /// - Returns: the number of calls answered.
    private func answerTogether(_ calls: ArraySlice<JSON>, _ context: RPCContext, into response: inout RPCResponse)
        async -> Int
    {
        guard let name = calls.first?["method"]?.string, case .together(let body)? = methods[name]?.body else {
            return 0
        }
        var (ids, arguments, capacity): ([JSON?], [RPCArguments], Int) = ([], [], capacity(of: response))
        for call in calls.prefix(Self.maxTogether) where capacity >= 0 {
            guard let call = check(call), call.method.name == name else { break }
            ids.append(call.id)
            arguments.append(call.arguments)
            capacity -= Self.bytesTogether + (call.id?.encoded.count ?? 0)
        }
        guard !ids.isEmpty else { return 0 }
        let start: ContinuousClock.Instant = .now
        for (id, result) in zip(ids, await body(context, arguments)) {
            add(TimedResult(result.map(\.encoded), since: start), of: name, id: id, to: &response)
        }
        return ids.count
    }

    private func answer(call: JSON, _ context: RPCContext, into response: inout RPCResponse) async {
        let request: RPCRequest
        do throws(RPCRequest.Malformed) {
            request = try RPCRequest(call)
        } catch {
            return response.append(.failure(error.error), id: error.id)
        }
        let (method, start): (RPCMethod?, ContinuousClock.Instant) = (methods[request.method], .now)
        // Only the authenticated endpoint has the Engine API.
        if method == nil, methods["engine_exchangeCapabilities"] != nil {
            context.node.clients.forkMismatch.record(unknownMethod: request.method)
        }
        let result: Result<[UInt8], RPCError>
        do throws(RPCError) {
            guard let method else { throw unavailable[request.method] ?? .unknownMethod(request.method) }
            result = .success(try await method.call(request.parameters, context))
        } catch {
            result = .failure(error)
        }
        add(TimedResult(result, since: start), of: method?.name, id: request.id, to: &response)
    }

    /// Adds a result to the response, and counts the call in the metrics.
    private func add(_ timed: TimedResult, of method: String?, id: JSON?, to response: inout RPCResponse) {
        context.node.clients.note(method, from: timed.start, to: timed.end, isError: (try? timed.result.get()) == nil)
        response.append(timed.result, id: id)
    }
}
