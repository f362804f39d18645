import StarlingP2P

struct Add: P2PRequest {
    typealias Response = Int
    let left, right: Int
}

struct Unhandled: P2PRequest { typealias Response = Bool }

struct Fetch: P2PRequest {
    typealias Response = [UInt8]
    let count: Int
}

struct Line: P2PMessage, Equatable { let text: String }

struct Chunk: P2PMessage {
    let number: Int
    var bytes = [UInt8](repeating: 7, count: 100_000)
}

extension MessageProtocol {
    static var tested: MessageProtocol {
        var messages = MessageProtocol("tested")
        messages.handle(Add.self) { request, _ in request.left + request.right }
        messages.handle(Fetch.self) { request, _ in
            struct Private: Error { let password = "secret" }
            guard request.count != -1 else { throw RequestRejection("negative\u{1b}") }
            guard request.count >= 0 else { throw Private() }
            return Array(repeating: 1, count: request.count)
        }
        return messages
    }
}
