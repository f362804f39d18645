import StarlingApplications
import StarlingExecution
package import StarlingJSONRPC
import StarlingPrimitives

/// The methods about the applications of a chain (docs/guides/applications.md).
package enum ApplicationMethods {
    package static let all: [RPCMethod] = [
        RPCMethod(
            "starling_applications", [],
            "Returns the `name` and `address` of each application on the chain (docs/guides/applications.md)."
        ) { (context, _) async throws(RPCError) in
            let names = context.chain.applications?.names ?? []
            return .array(names.map { ["name": .string($0.name), "address": .data($0.address)] })
        },
        RPCMethod(
            "starling_query", ["application", "request", "block?"],
            "Queries the named application's state at a block. The request and the response are bytes."
        ) { (context, arguments) async throws(RPCError) in
            let (name, request, block) = (try arguments.text(0), try arguments.bytes(1), try arguments.block(2))
            return .data(try await ApplicationMethods.query(name, request, at: block, context))
        },
    ]

    /// - Throws: the application's rejection, in the format of go-ethereum's error for a contract revert.
    static func query(
        _ name: String, _ request: [UInt8], at selector: BlockSelector, _ context: RPCContext
    ) async throws(RPCError) -> [UInt8] {
        guard let applications = context.chain.applications, let address = Address(application: name),
            applications.hasApplication(at: address)
        else { throw .failed("this chain has no application \(name.prefix(64))") }
        let gas = context.options.gasCap == 0 ? UInt64.max : context.options.gasCap
        return try await context.including(selector).execute(address) { (chain) throws(RPCError) in
            let header = try chain.header(selector)
            var state = try chain.state(after: header)
            let block = BlockContext(header, author: chain.author(header))
            let ending: TransactionResult.Ending
            do throws(ExecutionError) {
                ending = try applications.query(name, request, on: &state, in: block, gas: gas)
            } catch {
                throw .internalError("\(error)")
            }
            let result: TransactionResult = .init(ending, gasUsed: 0)
            return try ending.output(note: GasCap(gas, wanted: .max)?.note(for: result, gasLimit: gas) ?? "")
        }
    }
}
