import StarlingBlocks
import StarlingEthNode
import StarlingJSONRPC

/// The Engine API's rules for method versions: the forks that each version serves, and the fields that it requires.
/// Where the specification is silent, they follow go-ethereum.
enum EngineVersions {
    /// Checks the fields of a payload against the version of engine_newPayload.
    static func check(
        _ payload: ExecutionPayload, _ companions: ExecutionPayload.Companions, version: Int, fork: Fork
    ) throws(RPCError) {
        let header = payload.header
        let hasBlobGas = header.blobGasUsed != nil || header.excessBlobGas != nil
        switch version {
        case 1:
            try require(payload.withdrawals == nil, "withdrawals not supported in V1")
        case 2:
            guard fork < .cancun else { throw .unsupportedFork("newPayloadV2 isn't for \(fork)") }
            try require((payload.withdrawals != nil) == (fork >= .shanghai), "withdrawals belong to Shanghai")
            try require(!hasBlobGas, "non-nil blob gas pre-cancun")
        default:
            try require(payload.withdrawals != nil, "nil withdrawals post-shanghai")
            try require(header.blobGasUsed != nil && header.excessBlobGas != nil, "nil blob gas post-cancun")
            try require(companions.blobHashes != nil, "nil versionedHashes post-cancun")
            try require(companions.parentBeaconBlockRoot != nil, "nil beaconRoot post-cancun")
            if version >= 4 { try require(companions.requests != nil, "nil executionRequests post-prague") }
            if version >= 5 {
                try require(header.slotNumber != nil, "nil slotnumber post-amsterdam")
                try require(payload.accessList != nil, "nil block access list post-amsterdam")
            }
            let forks = forks(ofNewPayload: version)
            guard forks.contains(fork) else { throw .unsupportedFork("newPayloadV\(version) isn't for \(fork)") }
        }
        if version < 5 {
            try require(header.slotNumber == nil, "non-nil slot number pre-amsterdam")
            try require(payload.accessList == nil, "non-nil block access list pre-amsterdam")
        }
        try check(companions.requests ?? [])
    }

    /// Checks that each execution request has a type and data, and that the types are strictly ascending (EIP-7685).
    private static func check(_ requests: [[UInt8]]) throws(RPCError) {
        try require(requests.allSatisfy { $0.count > 1 }, "empty execution request")
        let types = requests.compactMap(\.first)
        try require(zip(types, types.dropFirst()).allSatisfy { $0 < $1 }, "the types of execution requests must ascend")
    }

    /// Reads and checks the second parameter of engine_forkchoiceUpdated. The caller decides when to report a failure.
    static func attributes(_ json: JSON, version: Int, config: ChainConfig) -> Result<PayloadAttributes, RPCError> {
        let parsed: PayloadAttributes
        do throws(ArgumentError) {
            parsed = try PayloadAttributes(json)
        } catch {
            let why: String = error.description
            return .failure(version < 3 ? RPCError.invalidArgument(1, why) : RPCError.invalidPayloadAttributes(why))
        }
        do throws(RPCError) {
            try check(parsed, version: version, fork: config.fork(number: .max, time: parsed.timestamp))
        } catch {
            return .failure(error)
        }
        return .success(parsed)
    }

    /// Checks payload attributes against the version of engine_forkchoiceUpdated.
    private static func check(_ attributes: PayloadAttributes, version: Int, fork: Fork) throws(RPCError) {
        let (withdrawals, root) = (attributes.withdrawals, attributes.parentBeaconBlockRoot)
        switch version {
        case 1:
            try require(withdrawals == nil && root == nil, "withdrawals and beacon root not supported in V1")
            try require(fork < .cancun, "fcuV1 called post-shanghai")
        case 2:
            try attribute(root == nil, "unexpected beacon root")
            guard fork < .cancun else { throw .unsupportedFork("forkchoiceUpdatedV2 isn't for \(fork)") }
            try attribute((withdrawals != nil) == (fork >= .shanghai), "withdrawals belong to Shanghai")
        default:
            try attribute(withdrawals != nil, "missing withdrawals")
            try attribute(root != nil, "missing beacon root")
            if version >= 4 {
                try attribute(attributes.slotNumber != nil, "missing slot number")
                try attribute(attributes.targetGasLimit != nil, "missing target gas limit")
            }
            let forks = forks(ofForkchoice: version)
            guard forks.contains(fork) else { throw .unsupportedFork("forkchoiceUpdatedV\(version) isn't for \(fork)") }
        }
    }

    /// Checks the fork of a built payload against the version of engine_getPayload.
    static func checkBuilt(_ fork: Fork, version: Int) throws(RPCError) {
        let forks = forks(ofGetPayload: version)
        guard forks.contains(fork) else { throw .unsupportedFork("getPayloadV\(version) isn't for \(fork)") }
    }

    /// - Parameter version: 3 or later.
    static func forks(ofNewPayload version: Int) -> ClosedRange<Fork> {
        version == 3 ? .cancun ... .cancun : version == 4 ? .prague ... .osaka : .amsterdam ... .amsterdam
    }

    /// - Parameter version: 3 or later.
    static func forks(ofForkchoice version: Int) -> ClosedRange<Fork> {
        version == 3 ? .cancun ... .osaka : .amsterdam ... .amsterdam
    }

    static func forks(ofGetPayload version: Int) -> ClosedRange<Fork> {
        switch version {
        case 1, 2: .frontier ... .shanghai
        case 3: .cancun ... .cancun
        case 4: .prague ... .prague
        case 5: .osaka ... .osaka
        default: .amsterdam ... .amsterdam
        }
    }

    private static func require(_ isRight: Bool, _ why: String) throws(RPCError) {
        guard isRight else { throw .invalidParameters(why) }
    }

    private static func attribute(_ isRight: Bool, _ why: String) throws(RPCError) {
        guard isRight else { throw .invalidPayloadAttributes(why) }
    }
}
