import NodeCore
import NodeRPC
import NodeRecord
import StarlingAdmission
import StarlingRuntime

/// The JSON-RPC methods that change admission. The `perm` methods have the parameters, results and errors of Besu's.
struct AdmissionMethods: Sendable {
    static let namespace: String = "perm"

    let service: NodeService
    /// Nil without `--allowlist`.
    let allowlist: AllowlistWatch?

    var all: [RPCMethod] {
        [
            RPCMethod("perm_getNodesAllowlist", "Returns the enode URLs on the allowlist.") { _ in
                .array(try await watch.entries.map { .string($0.description) })
            },
            change("perm_addNodesToAllowlist", "Adds nodes to the allowlist and its file.") { entries, nodes in
                guard Set(nodes).isDisjoint(with: entries) else {
                    throw RPCError.failed("Cannot add an existing node to allowlist")
                }
                return entries + nodes
            },
            change("perm_removeNodesFromAllowlist", "Removes nodes from the allowlist and its file.") {
                entries, nodes in
                let removed: Set<EnodeURL> = Set(nodes)
                guard removed.isSubset(of: entries) else {
                    throw RPCError.failed("Cannot remove an absent node from allowlist")
                }
                return entries.filter { !removed.contains($0) }
            },
            RPCMethod("perm_reloadPermissionsFromFile", "Reloads the allowlist now.", changesNode: true) { _ in
                try await watch.reload()
                return "Success"
            },
            // The signature is the authorization, as for a transaction.
            RPCMethod("starling_submitRevocation", "Stores and forwards a revocation.", parameters: ["revocation"]) {
                try await submit($0.bytes(0))
                return true
            },
        ]
    }

    private var watch: AllowlistWatch {
        get throws {
            guard let allowlist else { throw RPCError.failed("Node allowlist has not been enabled; use --allowlist") }
            return allowlist
        }
    }

    private func change(
        _ name: String, _ summary: String,
        _ apply: @escaping @Sendable (_ entries: [EnodeURL], _ nodes: [EnodeURL]) throws -> [EnodeURL]
    ) -> RPCMethod {
        RPCMethod(name, summary, parameters: ["enodes"], changesNode: true) { arguments in
            guard let items = arguments[0]?.array else {
                throw RPCError.invalidParameters("expected a list of enode URLs")
            }
            let nodes: [EnodeURL] = items.compactMap { $0.string.flatMap { try? EnodeURL($0) } }
            guard !items.isEmpty else { throw RPCError.failed("Request contains an empty list of nodes") }
            guard nodes.count == items.count else { throw RPCError.failed("Request contains an invalid node") }
            guard Set(nodes).count == nodes.count else { throw RPCError.failed("Request contains duplicate nodes") }
            try await watch.edit { try apply($0, nodes) }
            return "Success"
        }
    }

    private func submit(_ encoded: [UInt8]) async throws {
        let revocation: Revocation
        do { revocation = try Revocation(encoded: encoded) } catch {
            throw RPCError.invalidParameters("invalid revocation: \(error)")
        }
        guard service.configuration.node.admission?.policy.founders.isEmpty == false else {
            throw RPCError.failed("this node runs without --founders; submit the revocation to one that has them")
        }
        if let error = try await service.revoke(revocation) { throw RPCError.failed("revocation rejected: \(error)") }
    }
}
