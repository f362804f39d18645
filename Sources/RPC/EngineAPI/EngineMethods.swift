import StarlingAssets
import StarlingBlocks
import StarlingEngines
import StarlingEthNode
import StarlingExecution
package import StarlingJSONRPC
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

extension RPCMethod {
    package static let engine: [RPCMethod] =
        [
            RPCMethod("engine_exchangeCapabilities", ["methods"], "The methods of the Engine API, without this one.") {
                (_, _) async throws(RPCError) in
                .array(engine.map(\.name).filter { $0 != "engine_exchangeCapabilities" }.map { .string($0) })
            },
            RPCMethod("engine_getClientVersionV1", ["client"], "The name, version and commit of the node.") {
                (context, _) async throws(RPCError) in [.clientVersion(context.node.profile.clientID)]
            },
        ] + chainChanges + (1...6).map(getPayload)
        + [payloadBodiesByHash(1), payloadBodiesByHash(2), payloadBodiesByRange(1), payloadBodiesByRange(2)]
        + (1...3).map(getBlobs) + [getCells]

    /// A consensus client may send these on several connections without waiting for the responses. A call that overtook
    /// the import of its block, or of its parent, would get SYNCING.
    private static let chainChanges: [RPCMethod] =
        ((1...4).map(forkchoiceUpdated) + (1...5).map(newPayload)).map(\.asOrdered)

    /// Creates a method whose errors and INVALID responses are logged, because the consensus client then abandons the block.
    private static func loggingRefusals(
        _ name: String, _ parameters: [String], _ summary: String,
        _ body: @escaping @Sendable (RPCContext, RPCArguments) async throws(RPCError) -> JSON
    ) -> RPCMethod {
        RPCMethod(name, parameters, summary) { (context, arguments) async throws(RPCError) in
            func note(_ reason: String) {
                let hash = (arguments[0]?["blockHash"] ?? arguments[0]?["headBlockHash"])?.string.flatMap {
                    Hash32(hex: $0)
                }
                context.node.clients.noteRefusal(
                    "refused \(name)\(hash.map { " for block \($0)" } ?? ""): \(reason.prefix(500))")
            }
            do throws(RPCError) {
                let result = try await body(context, arguments)
                let status = result["payloadStatus"] ?? result
                if status["status"] == "INVALID" { note("invalid: " + (status["validationError"]?.string ?? "")) }
                return result
            } catch {
                note(error.message)
                throw error
            }
        }
    }

    private static func forkchoiceUpdated(_ version: Int) -> RPCMethod {
        loggingRefusals(
            "engine_forkchoiceUpdatedV\(version)", ["state", "attributes?"] + (version >= 4 ? ["custody?"] : []),
            "Makes a block the head, or follows the chain that leads to it. With attributes it prepares the next block."
        ) { (context, arguments) async throws(RPCError) in
            let state = try arguments.value(0) { (json) throws(ArgumentError) in try ForkchoiceState(json) }
            let attributes: Result<PayloadAttributes, RPCError>? = arguments[1].map { json in
                EngineVersions.attributes(json, version: version, config: context.node.profile.config)
            }
            if case .failure? = attributes, let json = arguments[1], let refused = try? PayloadAttributes(json) {
                VersionedCall(
                    forkchoiceUpdated: version, time: refused.timestamp, hasWithdrawals: refused.withdrawals != nil
                ).report(context)
            }
            // From V3 on, attributes are rejected only after the forkchoice state is applied (cancun.md).
            if version < 3, case .failure(let error)? = attributes { throw error }
            if version >= 4, arguments[2] != nil, try arguments.bytes(2).count != 16 {
                throw .invalidArgument(2, "the custody columns must have 16 bytes")
            }
            let engine = try context.running()
            return try await context.decide { () async throws(RPCError) in
                try await engine.choose(state, attributes, version: version, context)
            }
        }
    }

    private static func newPayload(_ version: Int) -> RPCMethod {
        let beside = ["versionedHashes?", "parentBeaconBlockRoot?", "executionRequests?"]
        return loggingRefusals(
            "engine_newPayloadV\(version)", ["payload"] + beside.prefix(version < 3 ? 0 : version == 3 ? 2 : 3),
            "Checks a block, executes it if the node can, and stores it."
        ) { (context, arguments) async throws(RPCError) in
            let payload = try arguments.value(0) { (json) throws(ArgumentError) in try ExecutionPayload(json) }
            let companions = ExecutionPayload.Companions(
                blobHashes: try arguments.optional(1) { (json) throws(ArgumentError) in try json.hashes() },
                parentBeaconBlockRoot: try arguments.optional(2) { (json) throws(ArgumentError) in
                    try json.fixedBytes("common.Hash")
                },
                requests: try arguments.optional(3) { (json) throws(ArgumentError) in
                    try json.list { (json) throws(ArgumentError) in try json.bytes() }
                })
            let fork = context.node.profile.config.fork(number: .max, time: payload.header.timestamp)
            VersionedCall(
                newPayload: version, time: payload.header.timestamp, hasWithdrawals: payload.withdrawals != nil
            ).report(context)
            try EngineVersions.check(payload, companions, version: version, fork: fork)
            let block: Block
            do throws(ExecutionPayload.Fault) {
                block = try payload.block(companions)
            } catch {
                return PayloadStatus.invalid(error.text).json
            }
            let (engine, handed) = (try context.running(), HandedBlock(block, accessList: payload.accessList))
            return try await context.decide { () async throws(RPCError) in
                try await engine.add(handed, context).json
            }
        }
    }

    private static func getPayload(_ version: Int) -> RPCMethod {
        loggingRefusals(
            "engine_getPayloadV\(version)", ["payloadId"], "The best block that was built since forkchoiceUpdated."
        ) { (context, arguments) async throws(RPCError) in
            let id = try arguments.bytes(0)
            guard id.count == 8 else { throw .invalidArgument(0, "a payload id has 8 bytes") }
            guard try await context.running().payloads.contains(id) else { throw .unknownPayload }
            // The id's first byte is the version of the forkchoiceUpdated call that created it, which must match this
            // version.
            let creators = version == 1 ? 1...1 : version == 2 ? 1...2 : version == 6 ? 4...4 : 3...3
            guard creators.contains(Int(id[0])) else { throw .unsupportedFork("the payload is of another version") }
            let payload = try await context.running().payloads.payload(id)
            let fork = context.node.profile.config.fork(number: .max, time: payload.built.block.header.timestamp)
            VersionedCall(getPayload: version, time: payload.built.block.header.timestamp).report(context)
            try EngineVersions.checkBuilt(fork, version: version)
            return .payload(payload, version: version)
        }
    }
}

// Bodies and blobs.
extension RPCMethod {
    private static func payloadBodiesByHash(_ version: Int) -> RPCMethod {
        RPCMethod(
            "engine_getPayloadBodiesByHashV\(version)", ["hashes"],
            "The bodies of blocks; null for an unknown or pruned one.",
            work: .scan
        ) { (chain, arguments) throws(RPCError) in
            let hashes = try arguments.value(0) { (json) throws(ArgumentError) in try json.hashes() }
            return try chain.payloadBodies(hashes.count, version) { .hash(hashes[$0], mustBeCanonical: false) }
        }
    }

    private static func payloadBodiesByRange(_ version: Int) -> RPCMethod {
        RPCMethod(
            "engine_getPayloadBodiesByRangeV\(version)", ["start", "count"], "The bodies of canonical blocks.",
            work: .scan
        ) { (chain, arguments) throws(RPCError) in
            let (start, count) = (try arguments.quantity(0), try arguments.quantity(1))
            guard start > 0, count > 0 else { throw .invalidParameters("start and count must be positive") }
            let head = try chain.head().number
            let available = start > head ? 0 : head - start + 1
            if count > ChainReader.maxBodies { throw .tooLargeRequest("\(count) bodies") }
            return try chain.payloadBodies(Int(min(count, available)), version) { .number(start + UInt64($0)) }
        }
    }

    private static func getBlobs(_ version: Int) -> RPCMethod {
        RPCMethod(
            "engine_getBlobsV\(version)", ["versionedHashes"],
            version == 1
                ? "Blobs of the pool's transactions, each with its proof, or null. From Osaka on there are versions 2 and 3."
                : "Blobs of the pool's transactions, each with the proofs of its cells. If one is missing, "
                    + (version == 2 ? "the result is null." : "null takes its place.")
        ) { (context, arguments) async throws(RPCError) in
            let hashes = try arguments.value(0) { (json) throws(ArgumentError) in try json.hashes() }
            guard hashes.count <= 128 else { throw .tooLargeRequest("\(hashes.count) blobs") }
            let head = try await context.snapshot().chain.status.head
            let hasCellProofs = context.node.profile.config.fork(number: head.number, time: head.timestamp) >= .osaka
            if version == 1, hasCellProofs { throw .unsupportedFork("from Osaka on, use version 2 or 3") }
            if version > 1, !hasCellProofs { return .null }
            let blobs = await context.node.pooledBlobs(Set(hashes), version: hasCellProofs ? 1 : 0)
            if version == 2, !hashes.allSatisfy({ blobs[$0] != nil }) { return .null }
            return .array(hashes.map { .optional(blobs[$0]) { .blob($0, hasCellProofs: hasCellProofs) } })
        }
    }
}

extension JSON {
    /// `BlobAndProofV1` and `BlobAndProofV2`.
    fileprivate static func blob(_ blob: ProvenBlob, hasCellProofs: Bool) -> JSON {
        let proofs = blob.proofs.map { JSON.data($0) }
        return .object([
            Member("blob", .data(blob.blob)),
            hasCellProofs ? Member("proofs", .array(proofs)) : Member("proof", proofs.first ?? .null),
        ])
    }
}

extension RPCContext {
    fileprivate func running() throws(RPCError) -> Engine {
        guard let engine = shared.find(Engine.self) else { throw .internalError("the Engine API isn't running") }
        return engine
    }
}

extension ChainReader {
    /// The maximum number of bodies per request, as in go-ethereum.
    static let maxBodies = 1024
    /// The specification requires serving this many bodies, so up to this count only the server's general response
    /// limit applies.
    private static let guaranteedBodies: Int = 32
    /// The maximum size in bytes of the transactions and access lists in a response with more than `guaranteedBodies`.
    private static let maxBodyBytes = 64 << 20

    fileprivate func payloadBodies(
        _ count: Int, _ version: Int, selector: (Int) -> BlockSelector
    ) throws(RPCError) -> JSON {
        guard count <= Self.maxBodies else { throw .tooLargeRequest("\(count) bodies") }
        var bodies: [JSON] = []
        var bytes = 0
        for index in 0..<count {
            guard let id = try id(selector(index)), let block = try storedBlock(id) else {
                bodies.append(.null)
                continue
            }
            var members = JSON.payloadBody(block.body)
            bytes += block.approximateBytes
            if version >= 2 {
                let list = try load { () throws(StorageError) in try store.encodedAccessList(of: id) }
                members.append("blockAccessList", .optional(list) { .data($0) })
                bytes += list?.count ?? 0
            }
            guard bytes <= Self.maxBodyBytes || count <= Self.guaranteedBodies else {
                throw .tooLargeRequest("\(count) bodies are too many for one response")
            }
            bodies.append(.object(members))
        }
        return .array(bodies)
    }
}

extension JSON {
    /// The response to engine_getPayload.
    static func payload(_ payload: BuiltPayload, version: Int) -> JSON {
        let block = self.payload(payload.built.block, accessList: payload.built.execution.outcome.accessList)
        guard version > 1 else { return block }
        var members = [Member("executionPayload", block), Member("blockValue", .quantity(payload.tips))]
        if version >= 3 {
            func all(_ parts: (BlobSidecar) -> [ArraySlice<UInt8>]) -> JSON {
                .array(payload.sidecars.flatMap(parts).map { .data($0) })
            }
            members.append(
                "blobsBundle",
                ["commitments": all(\.commitments), "proofs": all(\.proofs), "blobs": all(\.blobs)])
            members.append("shouldOverrideBuilder", false)
        }
        if version >= 4 {
            members.append("executionRequests", .array((payload.built.requests ?? []).map { .data($0) }))
        }
        return .object(members)
    }

    /// `ClientVersionV1`, from a client id such as `starling/v0.1.0/linux-amd64/swift6`.
    fileprivate static func clientVersion(_ clientID: String) -> JSON {
        let version = clientID.split(separator: "/").first { $0.hasPrefix("v") } ?? ""
        let commit = EmbeddedFiles.commit.filter(\.isHexDigit).prefix(8)
        return [
            "code": "SG", "name": "starling", "version": .string(String(version)),
            "commit": .string("0x" + (commit.count == 8 ? commit : "00000000")),
        ]
    }
}
