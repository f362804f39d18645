import Foundation
import StarlingJSONRPC
import StarlingTestVectors
import Testing

@testable import StarlingNodeRPC

/// The table at the end of `docs/reference/rpc.md` lists the methods. `STARLING_REGENERATE=1` in the environment rewrites it.
@Suite("The reference of the methods")
struct ReferenceTests {
    static let page = TestVectors.repository
        .appendingPathComponent("docs/reference/rpc.md")

    @Test func pageIsUpToDate() throws {
        var found = try String(contentsOf: Self.page, encoding: .utf8)
        let marker = try #require(found.range(of: "--filter ReferenceTests -->\n"))
        let expected =
            String(found[..<marker.upperBound]) + "\n" + RPCMethod.tableHead + RPCMethod.all.map(\.row).joined()
        if ProcessInfo.processInfo.environment["STARLING_REGENERATE"] == "1" {
            try Data(expected.utf8).write(to: Self.page)
            found = expected
        }
        #expect(
            found == expected,
            "write docs/reference/rpc.md anew: STARLING_REGENERATE=1 swift test --filter ReferenceTests")
    }

    @Test func namesAreUniqueAndExplained() {
        #expect(Set(RPCMethod.all.map(\.name)).count == RPCMethod.all.count)
        for method in RPCMethod.all {
            #expect(method.summary.hasSuffix("."), "\(method.name)")
            #expect(method.name.contains("_"), "\(method.name)")
            // What may be left out is at the end.
            let required = method.parameters.map { !$0.hasSuffix("?") }
            #expect(required == required.sorted { $0 && !$1 }, "\(method.name)")
        }
        #expect(Set(RPCMethod.namespaces).count == RPCMethod.namespaces.count)
    }
}
