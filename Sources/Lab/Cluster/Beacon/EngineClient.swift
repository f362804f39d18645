import Foundation
import StarlingBlocks
import StarlingEthNode
import StarlingEthRPC
import StarlingJSONRPC
import StarlingLab

/// Performs the calls of the simulated beacon chain on one execution client's Engine API.
struct EngineClient: Sendable {
    /// An `engine_newPayload` call. Every client receives the proposer's JSON unchanged.
    struct Body: Sendable {
        let method: String
        let parameters: [JSON]
    }

    typealias Response = BeaconResponse<Body>

    /// The error codes that mean that the request itself is invalid: an unknown method, invalid parameters, fork choice
    /// state or payload attributes, and an unsupported fork.
    private static let rejections: [JSON] = [-32601, -32602, -38002, -38003, -38005]

    let client: RPCClient
    let secret: EngineSecret
    let config: ChainConfig

    func perform(_ request: BeaconRequest<Body>) async -> Response {
        do {
            switch request {
            case .readHead: return try await head()
            case .newPayload(let body):
                return Self.response(try await call(body.method, body.parameters), payloadID: nil)
            case .forkchoiceUpdated(let state, let attributes, let timestamp):
                let choice: JSON = [
                    "headBlockHash": .data(state.head), "safeBlockHash": .data(state.safe),
                    "finalizedBlockHash": .data(state.finalized),
                ]
                let method = "engine_forkchoiceUpdatedV\(versions(at: timestamp).forkchoice)"
                let result = try await call(method, [choice, .optional(attributes, Self.json)])
                return Self.response(result["payloadStatus"], payloadID: result["payloadId"]?.string)
            case .getPayload(let id, _, let attributes): return try await payload(id, attributes)
            }
        } catch let error as RPCClient.Failure {
            return Self.rejections.contains(error.code) ? .rejected(error.description) : .failed(error.description)
        } catch let error as ArgumentError {
            return .failed("malformed response: \(error)")
        } catch {
            return .unanswered
        }
    }

    private func call(_ method: String, _ parameters: [JSON]) async throws -> JSON {
        let token = secret.authorization(at: Int(Date().timeIntervalSince1970))
        return try await client.call(method, json: parameters, headers: ["Authorization": token], timeout: .seconds(30))
            .json
    }

    /// The versions of the Engine API methods for the fork that is active at a timestamp.
    private func versions(at timestamp: UInt64) -> (forkchoice: Int, getPayload: Int, newPayload: Int) {
        switch config.fork(number: .max, time: timestamp) {
        case .amsterdam...: (4, 6, 5)
        case .osaka: (3, 5, 4)
        case .prague: (3, 4, 4)
        case .cancun: (3, 3, 3)
        default: (2, 2, 2)
        }
    }

    private func block(_ tag: JSON) async throws -> (id: BlockID, timestamp: UInt64) {
        let fields = try ObjectReader(await call("eth_getBlockByNumber", [tag, false]), "a block")
        return try (BlockID(number: fields.quantity("number"), hash: fields.hash("hash")), fields.quantity("timestamp"))
    }

    /// Returns the `safe` or `finalized` block, or the genesis block if the node has none yet.
    private func checkpoint(_ tag: JSON) async throws -> BlockID {
        do {
            return try await block(tag).id
        } catch let error where error is RPCClient.Failure || error is ArgumentError {
            return try await block("0x0").id
        }
    }

    private func head() async throws -> Response {
        let checkpoints = try await Checkpoints(safe: checkpoint("safe"), finalized: checkpoint("finalized"))
        let latest = try await block("latest")
        return .head(latest.id, timestamp: latest.timestamp, checkpoints)
    }

    private func payload(_ id: String, _ attributes: PayloadAttributes) async throws -> Response {
        let versions = versions(at: attributes.timestamp)
        let result = try await call("engine_getPayloadV\(versions.getPayload)", [.string(id)])
        let payload = result["executionPayload"] ?? .null
        var parameters = [payload]
        if let root = attributes.parentBeaconBlockRoot {
            let bundle = ["commitments", "blobs", "proofs"].map { result["blobsBundle"]?[$0]?.array ?? [] }
            let proofsPerBlob = versions.getPayload >= 5 ? 2 * BlobSidecar.dataCells : 1
            guard bundle[1].count == bundle[0].count, bundle[2].count == proofsPerBlob * bundle[0].count else {
                return .rejected("the blobs bundle is incomplete")
            }
            parameters += [
                .array(try bundle[0].map { .data(BlobSidecar.versionedHash(of: try $0.bytes())) }), .data(root),
            ]
        }
        if versions.newPayload >= 4 { parameters.append(result["executionRequests"] ?? []) }
        return .built(
            try ObjectReader(payload, "a payload").hash("blockHash"),
            Body(method: "engine_newPayloadV\(versions.newPayload)", parameters: parameters),
            bytes: payload.encoded.count / 2)
    }

    private static func response(_ status: JSON?, payloadID: String?) -> Response {
        switch status?["status"]?.string {
        case "VALID": .valid(payloadID: payloadID)
        case "SYNCING", "ACCEPTED": .syncing
        case let other: .rejected(status?["validationError"]?.string ?? other ?? "no status")
        }
    }

    private static func json(_ attributes: PayloadAttributes) -> JSON {
        var members: [JSON.Member] = []
        members.append("timestamp", .quantity(attributes.timestamp))
        members.append("prevRandao", .data(attributes.prevRandao))
        members.append("suggestedFeeRecipient", .data(attributes.feeRecipient))
        if let withdrawals = attributes.withdrawals {
            members.append("withdrawals", .array(withdrawals.map(JSON.withdrawal)))
        }
        if let root = attributes.parentBeaconBlockRoot { members.append("parentBeaconBlockRoot", .data(root)) }
        if let slot = attributes.slotNumber { members.append("slotNumber", .quantity(slot)) }
        if let target = attributes.targetGasLimit { members.append("targetGasLimit", .quantity(target)) }
        return .object(members)
    }
}
