import StarlingBlocks
import StarlingExecution
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestVectors
import Testing

/// Returns its input, and needs 70,000 gas, of which it gives 30,000 back. The inputs 1 and 2 fail, and 3
/// returns the block's author.
private struct Echo: ContractExecutor {
    static let reason =
        "0x08c379a0" + String(repeating: "0", count: 62) + "20" + String(repeating: "0", count: 63) + "3"
        + "6e6f21" + String(repeating: "0", count: 58)

    func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, gasUsed: UInt64,
        config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        let input = Array(transaction.transaction.data)
        guard transaction.transaction.gasLimit >= 70_000 else {
            return TransactionResult(.halted("out of gas"), gasUsed: transaction.transaction.gasLimit)
        }
        switch input {
        case [1]: return TransactionResult(.reverted([UInt8](hex: Self.reason) ?? []), gasUsed: 40_000)
        case [2]: throw .executorFailed("the program is gone")
        case [3]: return TransactionResult(.returned(context.author.bytes), gasUsed: 40_000)
        default: return TransactionResult(.returned(input), gasUsed: 40_000)
        }
    }
}

@Suite("eth_call and eth_estimateGas with an executor of contracts")
struct ContractCallTests {
    @Test func results() async throws {
        let node = try TestNode(executor: Echo())
        func call(_ data: String) -> String { #"{"to":"\#(DevAccounts.address(1))","data":"\#(data)"}"# }
        try await withServer(node) { (client) async throws in
            #expect(try await client.result("eth_call", call("0xabcd")).string == "0xabcd")
            var reverted = RPCError(code: 3, message: "execution reverted: no!")
            reverted.data = [UInt8](hex: Echo.reason)
            let error = try await client.error("eth_call", call("0x01"))
            #expect(error.code == reverted.code && error.message == reverted.message)
            #expect(
                try await client.error("eth_call", call("0x02"))
                    == RPCError(code: -32603, message: "the program is gone"))
            let gas = try #require(try await client.result("eth_estimateGas", call("0x")).uint64)
            #expect((70_000...71_200).contains(gas))
            #expect(try await client.error("eth_estimateGas", call("0x01")).code == 3)
        }
    }

    @Test func usesTheChainsIDAndTheBlocksAuthor() async throws {
        let (to, signer) = (DevAccounts.address(1), DevAccounts.address(2))
        let node = try TestNode(executor: Echo(), author: signer)
        try await withServer(node) { (client) async throws in
            let author = try await client.result("eth_call", #"{"to":"\#(to)","data":"0x03"}"#).string
            #expect(author.flatMap { Address(hex: $0) } == signer)
            let error = try await client.error("eth_call", #"{"to":"\#(to)","chainId":"0xabcdef"}"#)
            #expect(error.message.hasPrefix("chainId does not match"))
        }
    }
}
