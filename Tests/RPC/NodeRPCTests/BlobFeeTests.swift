import StarlingBlocks
import StarlingExecution
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestVectors
import Testing

@Suite struct BlobFeeTests {
    @Test func theBlobBaseFeeIsThatOfTheNextBlock() async throws {
        let node = try TestNode(executor: EVMExecutor(), fork: .prague) { $0.excessBlobGas = 50_000_000 }
        try await withServer(node) { (client) async throws in
            let fees: JSONValue? = try await client.result("eth_feeHistory", #""0x1","latest""#)["baseFeePerBlobGas"]
            #expect(try await client.result("eth_blobBaseFee") == fees?[1])
            #expect(fees?[0] != fees?[1])
        }
    }
}
