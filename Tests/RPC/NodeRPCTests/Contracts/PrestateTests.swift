import StarlingBlocks
import StarlingEVM
import StarlingExecution
import StarlingGenesis
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestVectors
import Testing

@Suite("The prestate has every account that a transaction needs")
struct PrestateTests {
    private static let (caller, delegate) = (Address(UInt256(0xca11)), Address(UInt256(0xde1e)))
    private static let authority = DevAccounts.address(1)

    private static func prestate(_ client: RPCClient, _ call: String, _ overrides: String) async throws -> JSONValue {
        let config = #"{"tracer":"prestateTracer","stateOverrides":{\#(overrides)}}"#
        return try await client.result("debug_traceCall", #"{\#(call)},"latest",\#(config)"#)
    }

    /// - Parameter isDirect: whether the authority is the transaction's recipient, rather than called by it.
    @Test("a delegation that the transaction itself sets", arguments: [false, true], ["0x", "0xef0100" + caller.hex])
    func newDelegation(isDirect: Bool, formerCode: String) async throws {
        let signed = Authorization(chainID: .zero, address: Self.delegate, nonce: 0, signedBy: DevAccounts.key(1))
        let list = """
            [{"chainId":"0x0","address":"\(Self.delegate)","nonce":"0x0","yParity":"0x\(signed.yParity)",\
            "r":"\(signed.r.hexQuantity)","s":"\(signed.s.hexQuantity)"}]
            """
        let overrides = """
            "\(Self.delegate)":{"code":"0x602a5f5500"},"\(Self.authority)":{"code":"\(formerCode)"},\
            "\(Self.caller)":{"code":"0x5f5f5f5f5f73\(Self.authority.hex)5af100"}
            """
        let node = try TestNode(executor: EVMExecutor()) { $0.begin(with: .prague) }
        try await withServer(node) { (client) async throws in
            let call = #""to":"\#(isDirect ? Self.authority : Self.caller)","authorizationList":\#(list)"#
            let accounts = try await Self.prestate(client, call, overrides)
            #expect(accounts["\(Self.delegate)"]?["code"]?.string == "0x602a5f5500")
            #expect(accounts["\(Self.authority)"]?["code"]?.string ?? "0x" == formerCode)
            #expect(accounts["\(Self.authority)"]?["storage"]?["\(Hash32.zero)"] != nil)
        }
    }

    @Test("reading a delegated account's balance doesn't use its delegate")
    func balance() async throws {
        let overrides = """
            "\(Self.delegate)":{"code":"0x00"},"\(Self.authority)":{"code":"0xef0100\(Self.delegate.hex)"},\
            "\(Self.caller)":{"code":"0x73\(Self.authority.hex)31"}
            """
        let node = try TestNode(executor: EVMExecutor()) { $0.begin(with: .prague) }
        try await withServer(node) { (client) async throws in
            let accounts = try await Self.prestate(client, #""to":"\#(Self.caller)""#, overrides)
            #expect(accounts["\(Self.authority)"] != nil && accounts["\(Self.delegate)"] == nil)
        }
    }

    @Test("a traced call creates its contract at the address for the sender's nonce")
    func creation() async throws {
        let created = Address(ofContractBy: Self.caller, nonce: 7)
        let node = try TestNode(executor: EVMExecutor()) { $0.begin(with: .prague) }
        try await withServer(node) { (client) async throws in
            let overrides = #""\#(Self.caller)":{"nonce":"0x7"},"\#(created)":{"balance":"0x5"}"#
            let accounts = try await Self.prestate(client, #""from":"\#(Self.caller)","input":"0x00""#, overrides)
            #expect(accounts["\(created)"]?["balance"]?.string == "0x5")
        }
    }
}
