import NIOCore
import NIOHTTP1
import StarlingBlocks
import StarlingDevChain
import StarlingHTTP
import StarlingJSONRPC
import StarlingPrimitives

/// The Beacon API routes with which rollup nodes read blobs.
///
/// On a chain with slots, a number names a slot. On a development chain it names a block, as in anvil.
struct BeaconRoutes: Sendable {
    private static let blobsPath: String = "/eth/v1/beacon/blobs/"
    private static let sidecarsPath: String = "/eth/v1/beacon/blob_sidecars/"
    private static let sszType: String = "application/octet-stream"

    let context: RPCContext

    private var slotSeconds: UInt64? { context.node.profile.slotSeconds }

    /// Returns nil for other paths, and if the server doesn't have the blob methods.
    func plan(for request: HTTPRequest) -> HTTPPlan? {
        guard request.path.hasPrefix(slotSeconds == nil ? "/eth/v1/beacon/" : "/eth/v1/"),
            context.methods.contains(where: \.servesBlobs)
        else { return nil }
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
        switch (request.path, slotSeconds) {
        case ("/eth/v1/beacon/genesis", _):
            return Self.response([
                "genesis_time": .string("\(try await context.genesisTime())"),
                "genesis_validators_root": .data(Hash32.zero), "genesis_fork_version": "0x00000000",
            ])
        case ("/eth/v1/node/version", _?): return Self.response(["version": .string(context.node.profile.clientID)])
        case ("/eth/v1/config/spec", let seconds?):
            return Self.response([
                "SECONDS_PER_SLOT": .string("\(seconds)"), "SLOT_DURATION_MS": .string("\(seconds &* 1_000)"),
                "DEPOSIT_CHAIN_ID": .string("\(context.node.profile.config.chainID)"),
            ])
        case (let path, _) where path.hasPrefix(Self.blobsPath):
            return try await blobs(in: path.dropFirst(Self.blobsPath.count), request)
        case (let path, let seconds?) where path.hasPrefix(Self.sidecarsPath):
            return try await sidecars(in: path.dropFirst(Self.sidecarsPath.count), request, slotSeconds: seconds)
        case (let path, _):
            return Self.failure(
                path.hasPrefix(Self.sidecarsPath) ? .gone : .notFound, "use GET \(Self.blobsPath){block_id}")
        }
    }

    private func block(_ id: Substring) async throws -> BlockSelector {
        guard let number = UInt64(id) else {
            return try BlockSelector(.string(["head": "latest", "genesis": "0x0"][id] ?? String(id)))
        }
        guard let slotSeconds else { return .number(number) }
        return try await context.read { (chain) throws(RPCError) in
            let start: UInt64 = try chain.header(.number(0)).timestamp
            // Slots rise with block numbers, and no block's number exceeds its slot.
            var range: Range<UInt64> = 0..<min(try chain.header(.latest).number, number) + 1
            while !range.isEmpty {
                let header: Header = try chain.header(.number(range.lowerBound + UInt64(range.count / 2)))
                let slot: UInt64 = (header.timestamp - start) / slotSeconds
                guard slot != number else { return .hash(header.hash, mustBeCanonical: true) }
                range = slot < number ? header.number + 1..<range.upperBound : range.lowerBound..<header.number
            }
            throw .failed("slot \(number) has no block")
        }
    }

    private func blobs(in id: Substring, _ request: HTTPRequest) async throws -> HTTPResponse {
        let hashes: [Hash32] = try Self.list("versioned_hashes", in: request).map {
            try JSON.string($0).fixedBytes("common.Hash")
        }
        let (blobs, _, isFinal) = try await context.blobs(in: block(id), matching: hashes)
        if Self.quality(of: Self.sszType, in: request) > Self.quality(of: "application/json", in: request) {
            return HTTPResponse(.ok, ["Content-Type": Self.sszType], body: ByteBuffer(bytes: blobs.flatMap(\.blob)))
        }
        let body: JSON = [
            "execution_optimistic": false, "finalized": .bool(isFinal), "data": .array(blobs.map { .data($0.blob) }),
        ]
        return HTTPResponse(json: body.encoded)
    }

    /// There are no beacon blocks, so the signature and the state root are zero, and the body has only the commitments.
    private func sidecars(in id: Substring, _ request: HTTPRequest, slotSeconds: UInt64) async throws
        -> HTTPResponse
    {
        let indices: [Int?] = Self.list("indices", in: request).map { UInt32($0).map(Int.init) }
        guard !indices.contains(nil) else { return Self.failure(.badRequest, "invalid index") }
        let (blobs, block, isFinal) = try await context.blobs(in: self.block(id), matching: [])
        let slot: UInt64 = (block.header.timestamp - (try await context.genesisTime())) / slotSeconds
        let tree = CommitmentTree(blobs.map(\.commitment))
        let header: JSON = [
            "message": [
                "slot": .string("\(slot)"), "proposer_index": "0",
                "parent_root": .data(block.header.parentBeaconBlockRoot ?? .zero), "state_root": .data(Hash32.zero),
                "body_root": .data(tree.root),
            ],
            "signature": .data([UInt8](repeating: 0, count: 96)),
        ]
        var sidecars: [JSON] = []
        for (index, blob) in blobs.enumerated() where indices.isEmpty || indices.contains(index) {
            let proof: ArraySlice<UInt8>? = try await context.read(.scan) { (_) throws(RPCError) in blob.blobProof }
            guard let proof else { throw RPCError.internalError("blob \(index) or its commitment is malformed") }
            sidecars.append([
                "index": .string("\(index)"), "blob": .data(blob.blob), "kzg_commitment": .data(blob.commitment),
                "kzg_proof": .data(proof), "signed_block_header": header,
                "kzg_commitment_inclusion_proof": .array(tree.proofs[index].map { .data($0) }),
            ])
        }
        // Electra is the last version that defines sidecars.
        let fork: Fork = context.node.profile.config.fork(number: block.header.number, time: block.header.timestamp)
        let version: String = fork < .prague ? "deneb" : "electra"
        let body: JSON = [
            "version": .string(version), "execution_optimistic": false, "finalized": .bool(isFinal),
            "data": .array(sidecars),
        ]
        return HTTPResponse(
            .ok, ["Content-Type": "application/json", "Eth-Consensus-Version": version],
            body: ByteBuffer(bytes: body.encoded))
    }

    private static func list(_ name: String, in request: HTTPRequest) -> [String] {
        request.parameters.filter { $0.name == name }.flatMap { $0.value.split(separator: ",") }.map(String.init)
    }

    private static func response(_ data: JSON) -> HTTPResponse { HTTPResponse(json: (["data": data] as JSON).encoded) }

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
