import Foundation
import StarlingAdmission
import StarlingJSONRPC
import StarlingNodeCore
import StarlingRuntime

/// The JSON-RPC methods that change admission. The `perm` methods have the parameters, results and errors of Besu's.
struct AdmissionMethods: Sendable {
    static let namespace: String = "perm"

    let service: NodeService
    let allowlists: Allowlists

    var all: [RPCMethod] {
        Self.methods(of: allowlists.nodes, parameter: "enodes")
            + Self.methods(of: allowlists.accounts, parameter: "addresses") + [
                RPCMethod("perm_reloadPermissionsFromFile", "Reloads the allowlists now.", changesNode: true) { _ in
                    if allowlists.accounts == nil { _ = try Self.enabled(allowlists.nodes) }
                    try await allowlists.nodes?.reload()
                    try await allowlists.accounts?.reload()
                    return "Success"
                },
                // The signature is the authorization, as for a transaction.
                RPCMethod("starling_submitRevocation", "Stores and forwards a revocation.", parameters: ["revocation"])
                {
                    try await submit($0.bytes(0))
                    return true
                }.asControl,
            ]
    }

    private static func methods<Entry>(of watch: AllowlistWatch<Entry>?, parameter: String) -> [RPCMethod] {
        let noun = Entry.noun
        let title = noun.capitalized + "s"
        return [
            RPCMethod("perm_get\(title)Allowlist", "Returns the \(noun)s on the allowlist.") { _ in
                .array(try await enabled(watch).entries.map { .string($0.description) })
            },
            change("perm_add\(title)ToAllowlist", "Adds \(noun)s to the allowlist and its file.", parameter, watch) {
                entries, given in
                guard Set(given).isDisjoint(with: entries) else {
                    throw RPCError.failed("Cannot add an existing \(noun) to allowlist")
                }
                return entries + given
            },
            change(
                "perm_remove\(title)FromAllowlist", "Removes \(noun)s from the allowlist and its file.", parameter,
                watch
            ) { entries, given in
                let removed = Set(given)
                guard removed.isSubset(of: entries) else {
                    throw RPCError.failed("Cannot remove an absent \(noun) from allowlist")
                }
                return entries.filter { !removed.contains($0) }
            },
        ]
    }

    private static func enabled<Entry>(_ watch: AllowlistWatch<Entry>?) throws -> AllowlistWatch<Entry> {
        guard let watch else {
            throw RPCError.failed("\(Entry.noun.capitalized) allowlist has not been enabled; use \(Entry.option)")
        }
        return watch
    }

    private static func change<Entry>(
        _ name: String, _ summary: String, _ parameter: String, _ watch: AllowlistWatch<Entry>?,
        _ apply: @escaping @Sendable (_ entries: [Entry], _ given: [Entry]) throws -> [Entry]
    ) -> RPCMethod {
        RPCMethod(name, summary, parameters: [parameter], changesNode: true) { arguments in
            let noun = Entry.noun
            guard let items = arguments[0]?.array else {
                throw RPCError.invalidParameters("expected a list such as [\"\(Entry.example)\"]")
            }
            let given = items.compactMap { $0.string.flatMap { try? Entry.parseEntry($0) } }
            guard !items.isEmpty else { throw RPCError.failed("Request contains an empty list of \(noun)s") }
            guard given.count == items.count else { throw RPCError.failed("Request contains an invalid \(noun)") }
            guard Set(given).count == given.count else { throw RPCError.failed("Request contains duplicate \(noun)s") }
            try await enabled(watch).edit { try apply($0, given) }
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
