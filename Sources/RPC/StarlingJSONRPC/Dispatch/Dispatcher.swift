package import Primitives
package import StarlingHTTP

/// Answers the body of an HTTP request or a message of a WebSocket: one call, or a batch of calls.
package struct Dispatcher: Sendable {
    /// The size of the requests that are read where they arrive. It takes less than a millisecond.
    private static let maxBytesOnTask = 32 << 10
    /// The maximum number of calls that are made at once. A client that hangs up can't stop them.
    private static let maxTogether = 512
    /// The room in the response that is reserved for each of them, besides its id.
    private static let bytesTogether = 512

    /// Maximum number of calls in a batch.
    package let maxBatchCount: Int
    /// Once the responses to a batch are larger than this, its other calls aren't made.
    package let maxResponseBytes: Int
    package let context: RPCContext
    /// The enabled methods by name.
    private let methods: [String: RPCMethod]
    private let unavailable: [String: RPCError]

    /// - Parameter unavailable: the errors for methods that exist but aren't enabled, by name.
    package init(context: RPCContext, unavailable: [String: RPCError], maxBatchCount: Int, maxResponseBytes: Int) {
        self.context = context
        self.unavailable = unavailable
        self.maxBatchCount = maxBatchCount
        self.maxResponseBytes = maxResponseBytes
        methods = Dictionary(context.methods.map { ($0.name, $0) }) { first, _ in first }
    }

    /// The text of the response; nil for notifications, which get none, and for a client that has hung up.
    ///
    /// - Parameter stream: what subscriptions belong to; nil for HTTP.
    package func answer(to body: [UInt8], for client: IPAddress, stream: StreamCall? = nil) async -> [UInt8]? {
        var context = context
        context.stream = stream
        context.caller = Caller(client: client, bytes: body.count)
        let value: JSON
        do throws(RPCError) {
            value = try await read(body, context)
        } catch {
            return Self.failure(error, id: .null).encoded
        }
        guard case .array(let calls) = value else { return await answer(toCall: value, context) }
        return await answer(toBatch: calls, context)
    }

    /// A large request is read on a thread for that, so that it doesn't hold up the tasks of others.
    private func read(_ body: [UInt8], _ context: RPCContext) async throws(RPCError) -> JSON {
        guard body.count > Self.maxBytesOnTask else { return try Self.read(body) }
        // Consensus clients send blocks, which don't wait for their searches.
        return try await context.read(context.isEnginePort ? .lookup : .scan) { (_) throws(RPCError) in
            try Self.read(body)
        }
    }

    private static func read(_ body: [UInt8]) throws(RPCError) -> JSON {
        do throws(JSONError) { return try JSONReader.read(body) } catch { throw .parseError }
    }

    private func answer(toBatch calls: [JSON], _ context: RPCContext) async -> [UInt8]? {
        guard !calls.isEmpty else { return Self.failure(.invalidRequest("empty batch"), id: .null).encoded }
        guard calls.count <= maxBatchCount else {
            return Self.failure(.invalidRequest("batch too large"), id: .null).encoded
        }
        var text: [UInt8] = []
        var rest = calls[...]
        while let call = rest.first {
            guard !Task.isCancelled else { return nil }
            let answers: [[UInt8]?]
            if text.count > maxResponseBytes {
                // Notifications get no response, not even this error.
                answers = [call["id"].map { Self.failure(.responseTooLarge, id: $0).encoded }]
            } else if let together = await answerTogether(rest, room: maxResponseBytes - text.count, context) {
                answers = together
            } else {
                answers = [await answer(toCall: call, context)]
            }
            rest.removeFirst(answers.count)
            for case let answer? in answers {
                text.append(text.isEmpty ? UInt8(ascii: "[") : UInt8(ascii: ","))
                text += answer
            }
        }
        guard !text.isEmpty else { return nil }
        text.append(UInt8(ascii: "]"))
        return text
    }

    /// Answers the first calls at once, as far as they are well-formed calls of one method that can do that, and their responses
    /// have room. Nil if there is no such call.
    private func answerTogether(_ calls: ArraySlice<JSON>, room: Int, _ context: RPCContext) async -> [[UInt8]?]? {
        guard let name = calls.first?["method"]?.string, let method = methods[name],
            case .together(let body) = method.body
        else { return nil }
        var (ids, arguments, room) = ([JSON?](), [RPCArguments](), room)
        for call in calls.prefix(Self.maxTogether) where room >= 0 {
            guard let request = try? RPCRequest(call), request.method == name,
                let checked = try? RPCArguments(request.parameters, of: method)
            else { break }
            ids.append(request.id)
            arguments.append(checked)
            room -= Self.bytesTogether + (request.id?.encoded.count ?? 0)
        }
        guard !ids.isEmpty else { return nil }
        let start = ContinuousClock.now
        return zip(ids, await body(context, arguments)).map { id, result in
            context.node.clients.note(name, since: start, isError: (try? result.get()) == nil)
            return switch result {
            case .success(let value): id.map { Self.success(value.encoded, id: $0) }
            case .failure(let error): id.map { Self.failure(error, id: $0).encoded }
            }
        }
    }

    private func answer(toCall value: JSON, _ context: RPCContext) async -> [UInt8]? {
        let request: RPCRequest
        do throws(RPCRequest.Malformed) {
            request = try RPCRequest(value)
        } catch {
            return Self.failure(error.error, id: error.id).encoded
        }
        do throws(RPCError) {
            let result = try await result(of: request, context)
            return request.id.map { Self.success(result, id: $0) }
        } catch {
            return request.id.map { Self.failure(error, id: $0).encoded }
        }
    }

    /// The text of the result. The metrics count each call.
    private func result(of request: RPCRequest, _ context: RPCContext) async throws(RPCError) -> [UInt8] {
        let (method, start) = (methods[request.method], ContinuousClock.now)
        var isError = true
        defer { context.node.clients.note(method?.name, since: start, isError: isError) }
        guard let method else { throw unavailable[request.method] ?? .unknownMethod(request.method) }
        let result = try await method.call(request.parameters, context)
        isError = false
        return result
    }

    /// - Parameter result: the text of the result.
    private static func success(_ result: [UInt8], id: JSON) -> [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(result.count + 64)
        text += #"{"jsonrpc":"2.0","id":"#.utf8
        id.write(to: &text)
        text += #","result":"#.utf8
        text += result
        text.append(UInt8(ascii: "}"))
        return text
    }

    package static func failure(_ error: RPCError, id: JSON) -> JSON {
        ["jsonrpc": "2.0", "id": id, "error": error.json]
    }
}
