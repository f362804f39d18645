import StarlingBlocks
import StarlingEVM
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives

/// Finds the accounts and slots that a call accesses (`eth_createAccessList`).
///
/// The list can change the call's execution path, so the call is repeated until the list is stable.
struct AccessListSearch {
    private var site: CallSite
    private var call: CallRequest
    /// The accounts that are already warm, and so are left out of the list.
    private let excluded: Set<Address>

    init(_ call: CallRequest, on site: CallSite) throws(RPCError) {
        (self.site, self.call) = (site, call)
        self.site.limitsExecutionGas = true
        let nonce = try self.site.account(call.sender).nonce
        self.call.nonce = call.nonce ?? nonce
        var excluded = Set(Precompile.addresses(at: site.fork))
        excluded.formUnion([call.sender, call.to ?? Address(ofContractBy: call.sender, nonce: call.nonce ?? nonce)])
        for authorization in call.authorizations ?? [] {
            try site.limits.check()
            guard authorization.chainID.isZero || authorization.chainID == UInt256(site.config.chainID),
                authorization.nonce < .max, let authority = try? authorization.authority()
            else { continue }
            excluded.insert(authority)
        }
        self.excluded = excluded
    }

    mutating func json() throws(RPCError) -> JSON {
        let gasLimit = site.limits.gasLimit(of: call)
        let cap: GasCap? = site.limits.cap(of: call)
        // One budget for all runs, since each keeps the entries of the run before.
        let budget: TraceBudget = TraceBudget(bytes: site.limits.maxResponseBytes)
        var uses = AccessListTracer(call.accessList ?? [], excluded, budget: budget).uses
        while true {
            call.accessList = Self.entries(uses)
            let tracer = AccessListTracer(call.accessList ?? [], excluded, budget: budget)
            let result: TransactionResult
            do throws(CallFailure) {
                result = try site.run(call, gasLimit: gasLimit, tracer)
            } catch {
                let transaction = call.shownTransaction(
                    chainID: site.config.chainID, nonce: call.nonce ?? 0, gasLimit: gasLimit, at: site.fork)
                throw error.answer(cap: cap) { "failed to apply transaction: \(transaction.hash) err: \($0)" }
            }
            if tracer.uses == uses {
                return json(result, note: site.note(of: cap, for: result, call, gasLimit: gasLimit))
            }
            uses = tracer.uses
        }
    }

    private func json(_ result: TransactionResult, note: String) -> JSON {
        var members = [JSON.Member("accessList", .array((call.accessList ?? []).map(JSON.accessListEntry)))]
        switch result.ending {
        case .returned: break
        case .reverted: members.append("error", .string("execution reverted" + note))
        case .halted(let why): members.append("error", .string(why + note))
        }
        members.append("gasUsed", .quantity(result.gasUsed))
        return .object(members)
    }

    private static func entries(_ uses: [Address: Set<Hash32>]) -> [AccessListEntry] {
        uses.sorted { $0.key < $1.key }.map { AccessListEntry(address: $0.key, storageKeys: $0.value.sorted()) }
    }
}
