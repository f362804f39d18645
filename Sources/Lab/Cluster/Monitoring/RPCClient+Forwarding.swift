import Foundation
import StarlingEngines
import StarlingJSONRPC
import StarlingNodeRPC

extension RPCClient {
    /// Forwards an encoded call or batch, and returns the response unparsed.
    ///
    /// It uses IPC only if all calls are in `openMethods`, because the dashboard needs no others.
    func forward(_ body: Data) async throws -> Data {
        let bytes = Array(body)
        return Data(try await Self.isOpen(bytes) ? post(bytes) : postAnonymously(bytes))
    }

    /// The methods that a node serves over HTTP on loopback by default.
    private static let openMethods: Set<String> = .init(
        RPCMethod.all.filter { !$0.changesNode && !$0.name.hasSuffix("subscribe") }.map(\.name)
            + (Clique.methods + QBFT.methods).filter { !$0.changesNode }.map(\.name))

    private static func isOpen(_ body: [UInt8]) -> Bool {
        guard let json = try? JSONReader.read(body) else { return false }
        return (json.array ?? [json]).allSatisfy { call in
            // A repeated or differently spelled key could name another method.
            guard case .object(let members) = call, call["id"] != nil,
                members.count(where: { $0.name.lowercased() == "method" }) == 1
            else { return false }
            return openMethods.contains(call["method"]?.string ?? "")
        }
    }
}
