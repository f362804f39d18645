import NIOCore
import NIOHTTP1
import Primitives
import StarlingDevChain
import StarlingHTTP
import StarlingJSONRPC

/// The two Beacon API routes with which rollups read blobs from anvil. As there, a block ID names an execution block.
struct BeaconRoutes: Sendable {
    private static let blobsPath: String = "/eth/v1/beacon/blobs/"
    private static let sszType: String = "application/octet-stream"

    let context: RPCContext

    /// Returns nil for other paths, and if the server doesn't have the blob methods.
    func plan(for request: HTTPRequest) -> HTTPPlan? {
        guard request.path.hasPrefix("/eth/v1/beacon/"), context.methods.contains(where: \.servesBlobs) else {
            return nil
        }
        return .view(request) {
            do {
                return try await response(to: request)
            } catch let error as RPCError {
                return Self.failure(
                    error.code == RPCError.failed("").code ? .notFound : .internalServerError, error.message)
            } catch {
                return Self.failure(.badRequest, "invalid block ID or versioned hash")
            }
        }
    }

    private func response(to request: HTTPRequest) async throws -> HTTPResponse {
        if request.path == "/eth/v1/beacon/genesis" {
            let genesis: JSON = [
                "genesis_time": .string("\(try await context.genesisTime())"),
                "genesis_validators_root": .data(Hash32.zero), "genesis_fork_version": "0x00000000",
            ]
            return HTTPResponse(json: (["data": genesis] as JSON).encoded)
        }
        guard request.path.hasPrefix(Self.blobsPath) else {
            let isDeprecated = request.path.hasPrefix("/eth/v1/beacon/blob_sidecars/")
            return Self.failure(isDeprecated ? .gone : .notFound, "use GET \(Self.blobsPath){block_id}")
        }
        let id = String(request.path.dropFirst(Self.blobsPath.count))
        let selector = try BlockSelector(UInt64(id).map { .quantity($0) } ?? .string(id == "head" ? "latest" : id))
        let hashes: [Hash32] = try request.parameters.filter { $0.name == "versioned_hashes" }
            .flatMap { $0.value.split(separator: ",") }.map { try JSON.string(String($0)).fixedBytes("common.Hash") }
        let (blobs, isFinal) = try await context.blobs(in: selector, matching: Set(hashes))
        if Self.quality(of: Self.sszType, in: request) > Self.quality(of: "application/json", in: request) {
            return HTTPResponse(.ok, ["Content-Type": Self.sszType], body: ByteBuffer(bytes: Array(blobs.joined())))
        }
        let body: JSON = [
            "execution_optimistic": false, "finalized": .bool(isFinal), "data": .array(blobs.map { .data($0) }),
        ]
        return HTTPResponse(json: body.encoded)
    }

    /// Returns the weight of a media type in `Accept` (RFC 9110, section 12.4.2).
    private static func quality(of type: String, in request: HTTPRequest) -> Double {
        let ranges = (request["Accept"] ?? "").filter { $0 != " " }.split(separator: ",").map {
            $0.split(separator: ";")
        }
        guard let range = ranges.first(where: { $0.first == type[...] }) else { return 0 }
        return range.first { $0.hasPrefix("q=") }.flatMap { Double($0.dropFirst(2)) } ?? 1
    }

    private static func failure(_ status: HTTPResponseStatus, _ message: String) -> HTTPResponse {
        let body: JSON = ["code": .number("\(status.code)"), "message": .string(message)]
        return HTTPResponse(status, json: body.encoded)
    }
}

extension RPCMethod {
    var servesBlobs: Bool { Self.blobs.contains { $0.name == name } }
}
