import StarlingJSONRPC
import StarlingNodeRPC
import Testing

@testable import StarlingDevChain

@Suite("Small input that describes much work is refused", .timeLimit(.minutes(2)))
struct CostlyInputTests {
    @Test(arguments: ["X-Name", "Expect"])
    func combiningMarksInHeaders(_ name: String) async throws {
        try await withServer(try TestNode()) { (client) async throws in
            for (count, status) in [(512, 200), (513, 400)] {
                let headers = [
                    ("Content-Type", "application/json"), (name, String(repeating: "\u{301}", count: count)),
                ]
                #expect(try await client.http.post(Array("[]".utf8), headers: headers).status == status)
            }
        }
    }

    private static func refusal(members: [JSON], message: JSON) -> String? {
        let types: JSON = ["EIP712Domain": [], "T": .array(members)]
        do throws(ArgumentError) {
            _ = try TypedData(["types": types, "primaryType": "T", "message": message]).hash()
            return nil
        } catch {
            return error.description
        }
    }

    /// Each level of nesting would double the work.
    @Test func repeatedMemberOfTypedData() {
        let member: JSON = ["name": "a", "type": "T"]
        #expect(Self.refusal(members: [member], message: ["a": [:]]) == nil)
        #expect(Self.refusal(members: [member, member], message: ["a": [:]])?.hasSuffix("the same name") == true)
    }

    /// The name is looked up in every element.
    @Test func longNameInManyElements() {
        let members: [JSON] = [
            ["name": .string(String(repeating: "a", count: 100_000)), "type": "T"], ["name": "b", "type": "T[]"],
        ]
        let message: JSON = ["b": .array(Array(repeating: ["b": []], count: 400))]
        #expect(Self.refusal(members: members, message: message)?.hasSuffix("exceed 32 MiB") == true)
    }
}
