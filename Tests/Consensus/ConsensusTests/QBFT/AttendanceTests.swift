import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import StarlingStorage
import Testing

@testable import StarlingQBFT

@Suite("QBFT: monitoring of validators")
struct AttendanceTests {
    private let fixture: QBFTFixture
    private var attendance = Attendance()

    init() throws { fixture = try QBFTFixture(validators: 4) }

    /// Begins the next height on validator 0.
    private mutating func begin(isResumed: Bool = false, unixTime: UInt64 = 0) throws {
        _ = attendance.begin(
            after: try fixture.head(), validators: (0..<4).map(fixture.address), own: fixture.address(0),
            isResumed: isResumed, unixTime: unixTime)
    }

    private mutating func add(by author: Int, sealers: [Int] = [0, 1, 3], isBuiltHere: Bool = true) throws {
        let block = try fixture.block(by: fixture.address(author))
        if isBuiltHere { attendance.built(block.hash) }
        try #require(fixture.add(try fixture.sealed(block, by: sealers.map { fixture.keys[$0] }, round: 1)) == nil)
        try begin()
    }

    @Test(arguments: [false, true]) mutating func absentFromAMissedTurnUntilASignature(bySeal: Bool) throws {
        try begin()
        for author in [0, 1] { try add(by: author) }
        #expect(attendance.absent(round: 0) == [])
        for author in [3, 0] { try add(by: author) }
        #expect(attendance.absent(round: 0) == [fixture.address(2)])
        if bySeal { try add(by: 1, sealers: [0, 1, 2]) } else { attendance.heard(fixture.address(2)) }
        #expect(attendance.absent(round: 0) == [] && attendance.duplicateKeyBlocks == 0)
    }

    @Test(arguments: [(false, 0, 1), (true, 0, 0), (false, 2_000_000, 0)] as [(Bool, UInt64, UInt64)])
    mutating func detectsADuplicateKeyUnlessTheBlockIsFromAnEarlierRun(
        isResumed: Bool, start: UInt64, count: UInt64
    ) throws {
        try begin(isResumed: isResumed, unixTime: start)
        try add(by: 0, isBuiltHere: false)
        #expect(attendance.duplicateKeyBlocks == count)
    }

    @Test mutating func signerMetricsExcludeTheEndOfTheRange() throws {
        for author in [0, 1, 3, 0, 1] { try add(by: author) }
        func metrics(_ arguments: [ConsensusValue], head: UInt64 = 5) throws -> SignerMetrics {
            try SignerMetrics(ConsensusCall("qbft_getSignerMetrics", arguments, ReplyTo { _ in }), head: head)
        }
        let counts: [(UInt64, UInt64)] = [(2, 4), (1, 2), (0, 0), (1, 3)]
        let expected: [ConsensusValue] = counts.enumerated().map {
            [
                "address": .data(fixture.address($0)), "proposedBlockCount": .quantity($1.0),
                "lastProposedBlockNumber": .quantity($1.1),
            ]
        }
        #expect(try metrics([.null, .string("0xff")]).answer(from: fixture.chain) == .success(.list(expected)))
        #expect(throws: ConsensusCallError.self) { try metrics([.string("0x3"), .string("0x3")]) }
        #expect(throws: ConsensusCallError.self) { try metrics([.string("earliest"), .null], head: 10_001) }
    }
}
