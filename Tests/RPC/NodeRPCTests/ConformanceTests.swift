import Foundation
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingTestVectors
import Testing

/// The tests of github.com/ethereum/execution-apis, whose answers are go-ethereum's, on their chain.
///
/// They are found where `TEST_STARLING_RPC_TESTS` says: the folder `tests` of that repository, at the commit that the vectors'
/// chain is from.
@Suite(
    "The Ethereum execution API's own tests",
    .enabled(
        if: TestVectors.isPresent && ConformanceNode.folder != nil,
        "only with TEST_STARLING_RPC_TESTS, the tests directory of ethereum/execution-apis"))
struct ConformanceTests {
    /// What this node answers otherwise, by the beginning of the test's path, and why.
    static let skipped: [String: String] = [
        "eth_getBlockByNumber/get-finalized": "no finality", "eth_getBlockByNumber/get-safe": "no finality",
        "eth_getHeaderByNumber/get-finalized": "no finality", "eth_getHeaderByNumber/get-safe": "no finality",
        "eth_sendRawTransaction/": "needs a pool", "txpool_": "needs a pool",
        "testing_buildBlockV1/build-block-from-mempool": "needs a pool",
    ]
    /// The tests whose errors have go-ethereum's code, but this node's own message.
    static let ownMessages: [String] = [
        "testing_buildBlockV1/build-block-invalid", "debug_getRawTransaction/get-invalid-hash",
        "eth_simulateV1/ethSimulate-unknown-",
    ]

    @Test func answersAreGoEthereums() async throws {
        let folder = try #require(ConformanceNode.folder)
        let served = Set(RPCMethod.all.map(\.name))
        var (count, failed): (Int, [String]) = (0, [])
        var options = RPCOptions()
        options.namespaces = RPCMethod.namespaces
        // The simulations' results depend on it.
        options.gasCap = 50_000_000
        // A debug build takes its time.
        options.callTime = .seconds(60)
        try await withServer(try ConformanceNode(), options) { (client) async throws in
            for method in try FileManager.default.contentsOfDirectory(atPath: folder).sorted()
            where served.contains(method) {
                for file in try FileManager.default.contentsOfDirectory(atPath: "\(folder)/\(method)").sorted() {
                    let name = "\(method)/\(file)"
                    guard !Self.skipped.keys.contains(where: name.hasPrefix) else { continue }
                    var differences = try await Self.differences(in: "\(folder)/\(name)", client)
                    if Self.ownMessages.contains(where: name.hasPrefix) {
                        differences.removeAll { $0.hasPrefix(".error.message:") }
                    }
                    count += 1
                    guard !differences.isEmpty else { continue }
                    failed.append("\(name): " + differences.prefix(4).joined(separator: "; "))
                }
            }
        }
        print("execution-apis: \(count - failed.count) of \(count) tests pass")
        #expect(count > 400)
        #expect(failed.isEmpty, "\(failed.joined(separator: "\n"))")
    }

    /// Sends the requests of a file, and compares the answers with those in it.
    private static func differences(in path: String, _ client: RPCClient) async throws -> [String] {
        var (request, differences): (Substring?, [String]) = (nil, [])
        let text = try String(contentsOfFile: path, encoding: .utf8)
        // What is about this node, or has several right answers; Tools/conformance compares the kinds of its values.
        guard !text.contains("// speconly:") else { return [] }
        for line in text.split(separator: "\n") {
            if line.hasPrefix(">> ") { request = line.dropFirst(3) }
            guard line.hasPrefix("<< "), let body = request else { continue }
            let expected = try JSONValue(parsing: Array(line.dropFirst(3).utf8))
            let found = try JSONValue(parsing: try await client.http.post(String(body)).body)
            compare(found, expected, "", &differences)
        }
        return differences
    }

    private static func compare(
        _ found: JSONValue?, _ expected: JSONValue?, _ path: String, _ differences: inout [String]
    ) {
        switch (found, expected) {
        case (.object(let ours), .object(let theirs)):
            for name in Set(ours.keys).union(theirs.keys).sorted() {
                compare(ours[name], theirs[name], "\(path).\(name)", &differences)
            }
        case (.array(let ours), .array(let theirs)) where ours.count == theirs.count:
            for (index, pair) in zip(ours, theirs).enumerated() {
                compare(pair.0, pair.1, "\(path)[\(index)]", &differences)
            }
        default:
            guard found != expected else { return }
            differences.append("\(path): \(text(found)), not \(text(expected))")
        }
    }

    private static func text(_ value: JSONValue?) -> String { String(value.map { "\($0)" }?.prefix(200) ?? "nothing") }
}
