import Chain
import NodeRPC
import TestVectors
import Testing

@Suite("Limits of EIP-712 typed data", .timeLimit(.minutes(3)))
struct TypedDataLimitTests {
    /// A list of empty structs. Their members are structs too, so they may be missing.
    private static func data(types: Int = 0, members: Int = 1, name: String = "m", elements: Int = 1) -> String {
        let extra = (0..<types).map { #","T\#($0)":[]"# }.joined()
        let fields = (0..<members).map { #"{"name":"\#(name)\#($0)","type":"Item"}"# }.joined(separator: ",")
        let list = Array(repeating: "{}", count: elements).joined(separator: ",")
        return """
            "\(DevAccounts.address(0))",{"types":{"EIP712Domain":[],"List":[{"name":"items","type":"Item[]"}],\
            "Item":[\(fields)]\(extra)},"primaryType":"List","domain":{},"message":{"items":[\(list)]}}
            """
    }

    @Test func limits() async throws {
        let rows: [(String, String)] = [
            (Self.data(types: 126), "128 types"), (Self.data(members: 129), "128 members in a type"),
            (Self.data(name: String(repeating: "m", count: 128)), "128 bytes"),
            (Self.data(members: 128, elements: 800), "100000 values"),
        ]
        try await withAccountsChain { (client) async throws in
            let largest = Self.data(types: 125, members: 128, elements: 10)
            #expect(try await client.result("eth_signTypedData_v4", largest).bytes?.count == 65)
            for (parameters, text) in rows {
                #expect(try await client.error("eth_signTypedData_v4", parameters).message.hasSuffix(text))
            }
        }
    }
}
