import StarlingBlocks
import StarlingEthRPC
import StarlingGossip
import StarlingJSONRPC
import StarlingPrimitives

// anvil's methods that replace or remove the newest blocks.
extension RPCMethod {
    static let reorganization: [RPCMethod] = list(
        named(
            "anvil_rollback", parameters: ["depth?"],
            "Removes the newest blocks, by default one, and their transactions."
        ) { (chain, arguments, _) async throws(RPCError) in
            try await chain.rollBack(try arguments.optionalCount(0) ?? 1)
            return .null
        },
        named(
            "anvil_reorg", parameters: ["depth", "transactions?"],
            "Replaces the newest blocks with as many new ones. `transactions` lists pairs of a signed transaction or a "
                + "request, and the index of its new block."
        ) { (chain, arguments, context) async throws(RPCError) in
            let reorganization: Reorganization = try Reorganization(arguments)
            let wasIdle: Bool = await chain.update { exchange(&$0.reorganizing, with: $0.reorganizing ?? []) == nil }
            guard wasIdle else { throw .failed("another reorganization is in progress") }
            var failure: RPCError?
            do throws(RPCError) { try await reorganization.apply(to: chain, context) } catch { failure = error }
            await chain.update { $0.reorganizing = nil }
            // Mines the transactions that have arrived meanwhile.
            await chain.setMining { _ in }
            if let failure { throw failure }
            return .null
        })
}

/// The transactions that the chain has accepted during a reorganization.
typealias ReorganizationArrivals = [(transaction: PooledTransaction, sender: Address?)]

/// The arguments of `anvil_reorg`, which anvil takes as two parameters or as one object.
private struct Reorganization {
    private enum Entry {
        case signed(PooledTransaction)
        case request(CallRequest)
    }

    private let depth: UInt64
    /// By the index of their new block.
    private var entries: [UInt64: [Entry]] = [:]

    init(_ arguments: RPCArguments) throws(RPCError) {
        let options: JSON? = arguments[0]?["depth"] == nil ? nil : arguments[0]
        let depth: UInt64 = try arguments.value(0) { (value) throws(ArgumentError) in
            try (value["depth"] ?? value).looseQuantity()
        }
        self.depth = depth
        let pairs: JSON = options?["txBlockPairs"] ?? options?["tx_block_pairs"] ?? arguments[1] ?? .null
        do throws(ArgumentError) {
            guard pairs == .null || pairs.array != nil else { throw .wrongKind("a list of pairs") }
            for pair in pairs.array ?? [] {
                guard let parts = pair.array, parts.count == 2 else { throw .wrongKind("[transaction, block index]") }
                let index: UInt64 = try parts[1].looseQuantity()
                guard index < depth else { throw .wrongKind("a block index below \(depth)") }
                entries[index, default: []].append(try Self.entry(parts[0]))
            }
        } catch {
            throw .invalidArgument(options == nil ? 1 : 0, error.description)
        }
    }

    private static func entry(_ value: JSON) throws(ArgumentError) -> Entry {
        guard value.string != nil else { return .request(try CallRequest(value)) }
        guard let signed = try? PooledTransaction(encoded: value.bytes()[...]) else {
            throw .wrongKind("a signed transaction")
        }
        return .signed(signed)
    }

    /// If this fails, it restores the old blocks, and the transactions that other clients have sent meanwhile.
    func apply(to chain: DevelopmentChain, _ context: RPCContext) async throws(RPCError) {
        let saved: UInt64 = try await chain.snapshot()
        var own: Set<Hash32> = []
        do throws(RPCError) {
            try await chain.rollBack(depth)
            for index in 0..<depth { try await mine(index, on: chain, context, sent: &own) }
            await chain.update { $0.snapshots.removeAll { $0.id == saved } }
        } catch {
            _ = try await chain.revert(to: saved)
            for (transaction, sender) in await chain.reorganizing ?? [] where !own.contains(transaction.hash) {
                // As in any reorganization, the restored blocks may have used its nonce.
                _ = try? await chain.submit(transaction, from: sender)
            }
            throw error
        }
    }

    private func mine(_ index: UInt64, on chain: DevelopmentChain, _ context: RPCContext, sent: inout Set<Hash32>)
        async throws(RPCError)
    {
        for entry in entries[index] ?? [] {
            switch entry {
            case .signed(let transaction): sent.insert(try await chain.submit(transaction))
            case .request(let request): sent.insert(try await OutgoingTransaction(request, context).send())
            }
        }
        try await chain.mine()
        guard entries[index] != nil, try await chain.drop(where: { [sent] in sent.contains($0.hash) }) else { return }
        throw .failed(
            "a transaction for block index \(index) wasn't mined; check its nonce, its fees and the gas limit")
    }
}
