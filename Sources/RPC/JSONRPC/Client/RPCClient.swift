package import Foundation

/// A JSON-RPC client for one node. Copies of a client share their connections.
package struct RPCClient: Sendable {
    /// An error message of the node, or a response that isn't JSON.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
        /// The JSON-RPC error code, if there is one.
        package let code: JSON

        package init(description: String, code: JSON = .null) {
            self.description = description
            self.code = code
        }
    }

    package let url: URL
    private let token: String?
    private let http: HTTPClient
    private var ipc: HTTPClient?

    /// - Parameter url: an HTTP URL, or the file URL of an IPC socket.
    package init(url: URL, token: String? = nil) {
        self.url = url
        self.token = token
        http = HTTPClient(url, socket: url.isFileURL ? url.relativePath : nil)
    }

    /// Creates a client that prefers the node's IPC socket, which serves all namespaces regardless of `--http.api`.
    package init(url: URL, socket: String?) {
        self.init(url: url)
        ipc = socket.map { HTTPClient(url, socket: $0) }
    }

    /// The client without IPC, to which the node's `--http.api` and `--rpc.readonly` apply.
    package var overHTTP: RPCClient {
        var client: RPCClient = self
        client.ipc = nil
        return client
    }

    /// Sends an encoded request over HTTP, without the token.
    package func postAnonymously(_ body: [UInt8]) async throws -> [UInt8] { try await http.post(body) }

    /// Sends an encoded request, and returns the response unparsed.
    package func post(
        _ body: [UInt8], headers: [String: String] = [:], timeout: Duration = .seconds(5)
    ) async throws -> [UInt8] {
        var headers = headers
        if let token { headers["Authorization"] = "Bearer " + token }
        do {
            return try await (ipc ?? http).post(body, headers: headers, timeout: timeout)
        } catch HTTPClient.Failure.noSocket {
            return try await http.post(body, headers: headers, timeout: timeout)
        }
    }

    /// Calls a method.
    ///
    /// - Parameter flag: a final boolean parameter, for methods that have one.
    /// - Throws: `Failure`, or another error if there is no response within 5 s.
    package func call(_ method: String, _ parameters: [String] = [], flag: Bool? = nil) async throws -> Reply {
        try await call(method, json: parameters.map(JSON.string) + (flag.map { [JSON.bool($0)] } ?? []))
    }

    /// Calls a method with any parameters. Cancelling the task ends the call.
    ///
    /// - Parameter headers: additional HTTP headers, such as `Authorization`.
    /// - Throws: `Failure`, or another error if there is no response in time.
    package func call(
        _ method: String, json parameters: [JSON], headers: [String: String] = [:], timeout: Duration = .seconds(5)
    ) async throws -> Reply {
        let request = Self.request(method, parameters, id: 1)
        let body = try await post(request.encoded, headers: headers, timeout: timeout)
        guard let answer = try? JSONReader.read(body), case .object = answer else {
            let line = String(decoding: body.prefix(4096).prefix { $0 != 10 }, as: UTF8.self)
            let start = String(url.redactingSecrets(in: line).prefix(80))
            if JWTRejection(rawValue: start) != nil, headers.isEmpty {
                throw Failure(description: "\(start); pass a valid --token-file, or the data directory with --rpc")
            }
            throw Failure(description: "\(method): the response is not a JSON object: \(start)")
        }
        if let message = error(in: answer) {
            throw Failure(description: "\(method): \(message)", code: answer["error"]?["code"] ?? .null)
        }
        return Reply(data: Data(body), json: answer["result"] ?? .null)
    }

    /// Calls a method several times in one batch request.
    ///
    /// - Returns: the result or error of each call; nil for a call that the response omits.
    package func batch(_ method: String, _ calls: [[JSON]]) async throws -> [Result<JSON, Failure>?] {
        let request = JSON.array(calls.enumerated().map { Self.request(method, $1, id: $0) })
        let response = try JSONReader.read(try await post(request.encoded))
        var results = [Result<JSON, Failure>?](
            repeating: error(in: response).map { .failure(Failure(description: $0)) }, count: calls.count)
        for answer in response.array ?? [] {
            guard case .number(let text)? = answer["id"], let id = Int(text), calls.indices.contains(id) else {
                continue
            }
            if let message = error(in: answer) {
                results[id] = .failure(Failure(description: message))
            } else if let result = answer["result"] {
                results[id] = .success(result)
            }
        }
        return results
    }

    private static func request(_ method: String, _ parameters: [JSON], id: Int) -> JSON {
        ["jsonrpc": "2.0", "id": .number(String(id)), "method": .string(method), "params": .array(parameters)]
    }

    private func error(in answer: JSON) -> String? {
        guard let error = answer["error"], case .object = error else { return nil }
        return url.redactingSecrets(in: error["message"]?.string ?? "unknown error")
    }

    /// A successful JSON-RPC response.
    package struct Reply: Sendable {
        /// The encoded response, including its envelope.
        package let data: Data
        /// The `result` member.
        package let json: JSON

        package var string: String? { json.string }
    }
}
