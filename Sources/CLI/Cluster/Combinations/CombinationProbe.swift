import Chain
import Foundation
import NodeRPC
import PeerBook
import Primitives
import Scenarios

/// Reads the state of a node's process over JSON-RPC and from `/health`.
struct CombinationProbe: Sendable {
    let client: RPCClient
    private let health: HTTPClient
    private let isQBFT: Bool

    init(_ url: URL, isQBFT: Bool) {
        client = RPCClient(url: url)
        health = HTTPClient(url.appending(path: "health"))
        self.isQBFT = isQBFT
    }

    /// Returns nil if the node doesn't respond.
    func read() async -> CombinationSample.Reading? {
        guard let block = try? await client.call("eth_getBlockByNumber", ["latest"], flag: false).json,
            let number = block["number"]?.string, let height = quantity(number),
            let hash = block["hash"]?.string.flatMap({ Hash32(hex: $0) }),
            let pool = try? await client.call("txpool_status").json,
            let offences = try? await offences(),
            let reasons = try? await JSONReader.read(health.get())["reasons"]?.array
        else { return nil }
        var reading = CombinationSample.Reading(height: height, hash: hash)
        reading.parentHash = block["parentHash"]?.string.flatMap { Hash32(hex: $0) }
        reading.healthProblems = reasons.compactMap(\.string)
        reading.offences = offences
        reading.hasPendingTransactions = quantity(pool["pending"]?.string) != 0
        reading.validators = ((try? await validators()) ?? []).compactMap { $0.string.flatMap { Address(hex: $0) } }
        var header = Header()
        header.mixHash = block["mixHash"]?.string.flatMap { Hash32(hex: $0) } ?? .zero
        header.extraData = block["extraData"]?.string.flatMap { [UInt8](hex: $0) } ?? []
        reading.inspect(header)
        let calls: [[JSON]] = CombinationLoad.senders.map { [.string("\($0)"), .string(number)] }
        let nonces = (try? await client.batch("eth_getTransactionCount", calls))?.compactMap {
            quantity((try? $0?.get())?.string)
        }
        if let nonces, nonces.count == calls.count { reading.nonces = nonces }
        return reading
    }

    private func offences() async throws -> [(peer: NodeID?, label: String)]? {
        // The node limits the count to the size of its journal.
        try await client.call("starling_peerEvents", ["0xffff"]).json.array?
            .filter { $0["event"]?.string == PeerEvent.Kind.offence.rawValue }
            .map { ($0["id"]?.string.flatMap { NodeID(hex: $0) }, $0["label"]?.string ?? "an offence") }
    }

    private func validators() async throws -> [JSON]? {
        guard isQBFT else { return try await client.call("clique_getSigners", ["latest"]).json.array }
        return try await client.call("qbft_status").json["validators"]?.array?.compactMap { $0["address"] }
    }
}
