import Foundation
import Logging
import StarlingBlocks
import StarlingEthNode
import StarlingEthRPC
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingRuntime
import StarlingTestIO
import StarlingTestVectors
import Testing

@Suite("Transactions in a batch of calls")
struct TransactionBatchTests {
    private static func call(_ id: Int?, _ parameters: String, method: String = "eth_sendRawTransaction") -> String {
        #"{"jsonrpc":"2.0",\#(id.map { #""id":\#($0),"# } ?? "")"method":"\#(method)","params":[\#(parameters)]}"#
    }

    private static func send(_ id: Int?, nonce: UInt64) -> String {
        call(id, EthMethodTests.send(EthMethodTests.transfer(nonce: nonce, value: 1)))
    }

    /// Posts the bodies to a new node. Returns the responses, and the nonces in its journal.
    private func run(
        _ bodies: [String], _ options: RPCOptions = RPCOptions()
    ) async throws -> (responses: [JSONValue], journal: [UInt64]) {
        let temporary = TemporaryDirectory()
        let path = temporary.path("journal")
        let journal = TransactionJournal(path: path, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let service = try RunningNodeTests.service(0, isSealing: false)
        try await service.start()
        let responses = try await withServer(try await RunningNode(service, journal: journal), options) { client in
            var responses: [JSONValue] = []
            for body in bodies {
                let reply = try await client.http.post(body)
                guard !reply.body.isEmpty else { continue }
                let value = try JSONValue(parsing: reply.body)
                if case .array(let values) = value { responses += values } else { responses.append(value) }
            }
            return responses
        }
        await service.stop()
        return (responses, await journal.transactions().map(\.transaction.nonce))
    }

    @Test("have the responses of single calls, in order, and later calls see them", .timeLimit(.minutes(1)))
    func asOneByOne() async throws {
        let count = #""\#(DevAccounts.address(0))","pending""#
        let calls = [
            Self.send(1, nonce: 0), Self.send(nil, nonce: 1), Self.send(2, nonce: 1), Self.call(3, #""0x02c0""#),
            Self.send(4, nonce: 2), Self.call(5, count, method: "eth_getTransactionCount"), Self.call(6, ""),
            Self.call(7, #""0xzz""#), Self.send(8, nonce: 3), "7", Self.send(9, nonce: 4),
        ]
        let (single, batch) = (try await run(calls), try await run(["[\(calls.joined(separator: ","))]"]))
        #expect(batch.responses == single.responses)
        #expect(batch.responses.map { $0["result"] != nil } == [1, 0, 0, 1, 1, 0, 0, 1, 0, 1].map { $0 == 1 })
        #expect(batch.responses[4]["result"]?.string == "0x3")
        #expect(batch.journal == [0, 1, 2, 3, 4])
    }

    @Test("aren't sent once the response is too large", .timeLimit(.minutes(1)))
    func limit() async throws {
        var options = RPCOptions()
        options.maxResponseBytes = 1_000
        let calls = (0..<20).map { Self.send($0, nonce: UInt64($0)) }
        let (responses, journal) = try await run(["[\(calls.joined(separator: ","))]"], options)
        // A response has 103 bytes with its comma.
        #expect(responses.map { $0["result"] != nil } == (0..<20).map { $0 < 10 })
        #expect(journal == Array(0..<10))
    }
}
