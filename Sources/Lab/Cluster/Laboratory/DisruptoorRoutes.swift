import StarlingEthCrypto
import StarlingJSONRPC
import StarlingMonitoring
import StarlingPrimitives

/// The HTTP API of ethpandaops' disruptoor, so that scripts written for it work with a cluster.
actor DisruptoorRoutes {
    private let control: ControlServer
    private var state = DisruptoorState()
    private var last: Task<PageServer.Answer, Never>?

    init(_ control: ControlServer) { self.control = control }

    /// Handles requests serially, so that the `If-Match` check and the change are atomic.
    ///
    /// - Parameter path: the part of the path after the access key.
    func answer(_ request: PageServer.Request, path: String) async -> PageServer.Answer {
        let task = Task { [last] in
            _ = await last?.value
            do {
                return try await carryOut(request, path)
            } catch {
                return Self.refusal(400, "\(error)")
            }
        }
        last = task
        return await task.value
    }

    private func carryOut(_ request: PageServer.Request, _ path: String) async throws -> PageServer.Answer {
        var reply = try await control.reply(to: ControlRequest(.status))
        switch (path, request.body) {
        case ("/v1/healthz", nil): return .json((["status": "ok"] as JSON).encoded)
        case ("/v1/state", nil): break
        case ("/v1/state", let body?):
            guard [nil, "*", shown(reply).tag].contains(request.expectedTag) else {
                return Self.refusal(412, "the state has changed; read it again")
            }
            let wanted = try DisruptoorState(body, reply.names)
            reply = try await control.reply(to: ControlRequest(.replace(wanted.disruptions)))
            state = wanted
        case ("/v1/state/clear", _?): reply = try await control.reply(to: ControlRequest(.clear(nil)))
        default: return .unknown
        }
        let (document, tag) = shown(reply)
        return .detailed(status: 200, json: document, tag: tag)
    }

    private func shown(_ reply: ControlReply) -> (document: [UInt8], tag: String) {
        let document = state.document(inForce: Set((reply.faults ?? []).map(\.name)))
        return (document, "\"\(Keccak256.hash(document).hex.suffix(16))\"")
    }

    private static func refusal(_ status: Int, _ reason: String) -> PageServer.Answer {
        .detailed(status: status, json: (["error": .string(reason)] as JSON).encoded, tag: nil)
    }
}
