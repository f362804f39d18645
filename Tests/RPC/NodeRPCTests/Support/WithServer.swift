import Logging
import StarlingJSONRPC
import StarlingNodeRPC

/// Runs a server on a free port of loopback for the time of `body`.
func withServer<Value>(
    _ node: any NodeAccess, _ options: RPCOptions = RPCOptions(), methods: [RPCMethod] = [],
    onFull: @escaping @Sendable () -> Void = {}, _ body: (RPCClient) async throws -> Value
) async throws -> Value {
    let server = RPCServer(node: node, port: 0, options: options, methods: methods, onFull: onFull)
    let port = try await server.start()
    do {
        let value = try await body(RPCClient(port: port))
        await server.stop()
        return value
    } catch {
        await server.stop()
        throw error
    }
}
