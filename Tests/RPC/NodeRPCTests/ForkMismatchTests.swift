import StarlingBlocks
import StarlingJSONRPC
import Testing

@testable import StarlingEngineAPI

@Suite("A consensus client on another fork")
struct ForkMismatchTests {
    @Test func theVersionOfACallNamesTheRemedy() {
        var config = Genesis.devnet().config
        config.shanghaiTime = 10
        config.cancunTime = 20
        config.pragueTime = 30
        let rows: [(VersionedCall, String)] = [
            (VersionedCall(newPayload: 2, time: 9, hasWithdrawals: true), "with --override.shanghai TIME,"),
            (VersionedCall(forkchoiceUpdated: 3, time: 19, hasWithdrawals: true), "with --override.cancun TIME,"),
            (VersionedCall(getPayload: 5, time: 30), "with --override.osaka TIME,"),
            (VersionedCall(newPayload: 5, time: 30, hasWithdrawals: true), "osaka TIME --override.amsterdam TIME,"),
            (VersionedCall(newPayload: 3, time: 30, hasWithdrawals: true), "update the consensus client"),
        ]
        for (call, remedy) in rows { #expect(call.mismatch(with: config)?.contains(remedy) == true, "\(remedy)") }
        #expect(VersionedCall(newPayload: 2, time: 9, hasWithdrawals: false).mismatch(with: config) == nil)
        #expect(VersionedCall(newPayload: 4, time: 30, hasWithdrawals: true).mismatch(with: config) == nil)
    }

    @Test func itIsLoggedEveryFiveMinutesAndEndsWithAFittingPayload() {
        let mismatch = ForkMismatch()
        let start = ContinuousClock.now
        let logged = stride(from: 0, through: 360, by: 12).filter { second in
            mismatch.record("missed", blockTime: 100, now: start + .seconds(second))
            return mismatch.takeLogLine() != nil
        }
        #expect(logged == [0, 300])
        mismatch.resolve(blockTime: 99)
        #expect(mismatch.warning(now: start + .seconds(659)) == "missed")
        #expect(mismatch.warning(now: start + .seconds(660)) == nil)
        mismatch.resolve(blockTime: 100)
        #expect(mismatch.warning(now: start + .seconds(361)) == nil)
    }

    @Test func onlyLaterVersionsOfRequiredMethodsCount() {
        let mismatch = ForkMismatch()
        for name in ["engine_getBlobsV9", "engine_newPayloadVx"] { mismatch.record(unknownMethod: name) }
        #expect(mismatch.warning() == nil)
        mismatch.record(unknownMethod: "engine_newPayloadV6")
        #expect(mismatch.warning()?.hasSuffix("update Starling") == true)
    }
}
