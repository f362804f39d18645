import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingGenesis
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestIO
import Testing

@testable import StarlingCluster

extension ClusterControlTests {
    @Test func txPrintsTheStatusOfATransaction() async throws {
        let cluster = try await Running(1) { $0.signers = 1 }
        let url = try #require(URL(string: try cluster.nodes[0].rpc))
        func tx(_ hash: Hash32) throws -> String {
            let program = try TestProcess([LocalClusterTests.executable, "tx", "\(hash)", "--rpc", "\(url)"])
            return "\(try program.line()) (\(program.wait()))"
        }
        func send(nonce: UInt64, price: UInt256) async throws -> Hash32 {
            let transaction = LegacyTransaction(
                nonce: nonce, gasPrice: price, gasLimit: 21_000, to: Address(), value: 1
            )
            .signed(by: DevAccounts.funded[0], chainID: Genesis.devnetChainID)
            _ = try await RPCClient(url: url).batch("eth_sendRawTransaction", [[.data(transaction.encoded)]])[0]?.get()
            return transaction.hash
        }
        let (old, new) = (
            try await send(nonce: 1, price: 10_000_000_000), try await send(nonce: 1, price: 20_000_000_000)
        )
        #expect(try tx(old) == "replaced by \(new) (1)")
        #expect(try tx(new) == "queued: nonce gap: the sender's transaction with nonce 0 is missing (0)")
        _ = try await send(nonce: 0, price: 10_000_000_000)
        try await cluster.goesOn([0])
        #expect(try tx(new).wholeMatch(of: /mined in block \d+ \(0\)/) != nil)
        #expect(try tx(.zero).wholeMatch(of: /unknown: .* \(1\)/) != nil)
        #expect(await cluster.end() == nil)
    }
}
