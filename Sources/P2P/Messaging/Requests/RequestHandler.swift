package import StarlingDevP2P

/// An application's handler, wrapped with the decoding of its request and the encoding of its response.
package struct RequestHandler: Sendable {
    package typealias Work = @Sendable () async -> HandlerResult

    package let name: MessageName
    /// Runs the handler to completion on the calling thread.
    package let runBlocking: @Sendable (EncodedValue, Peer) -> HandlerResult
    /// Nil for a synchronous handler.
    package let runAsync: (@Sendable (EncodedValue, Peer) async -> HandlerResult)?

    var isSynchronous: Bool { runAsync == nil }

    init<Request: P2PRequest>(synchronous handler: @escaping @Sendable (Request, Peer) throws -> Request.Response) {
        name = .of(Request.self)
        runAsync = nil
        runBlocking = { value, peer in
            var mismatch: KeyMismatch?
            do { return .response(try handler(Self.decode(value, &mismatch), peer)).with(mismatch) } catch {
                return .failure(error).with(mismatch)
            }
        }
    }

    /// - Parameter wait: runs asynchronous work on the calling thread, for drivers that have only jobs.
    package init<Request: P2PRequest>(
        _ handler: @escaping @Sendable (Request, Peer) async throws -> Request.Response,
        wait: @escaping @Sendable (@escaping Work) -> HandlerResult
    ) {
        let run: @Sendable (EncodedValue, Peer) async -> HandlerResult = { value, peer in
            var mismatch: KeyMismatch?
            do {
                return .response(try await handler(Self.decode(value, &mismatch), peer)).with(mismatch)
            } catch { return .failure(error).with(mismatch) }
        }
        name = .of(Request.self)
        runAsync = run
        runBlocking = { value, peer in wait { await run(value, peer) } }
    }

    private static func decode<Request: P2PRequest>(_ value: EncodedValue, _ mismatch: inout KeyMismatch?)
        throws(RequestRejection) -> Request
    {
        do { return try value.read(Request.self, mismatch: &mismatch) } catch {
            // Only the path is revealed, because the text of an error may be private.
            let path = (error as? DecodingError)?.path.map(\.stringValue).joined(separator: ".") ?? ""
            let hint = path.isEmpty ? "" : "; check the type and value of \(path)"
            throw RequestRejection("it is not a valid \(MessageName.of(Request.self).text)\(hint)")
        }
    }
}

extension DecodingError {
    fileprivate var path: [any CodingKey] {
        switch self {
        case .keyNotFound(let key, let context): context.codingPath + [key]
        case .typeMismatch(_, let context), .valueNotFound(_, let context), .dataCorrupted(let context):
            context.codingPath
        @unknown default: []
        }
    }
}

/// An instruction to the driver that runs handlers. Each `start` is answered with one `handlerFinished` operation.
package enum HandlerEffect: Sendable {
    case start(number: UInt64, RequestHandler, EncodedValue, Peer)
    case cancel(number: UInt64)
}
