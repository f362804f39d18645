import StarlingEthRuntime
import Testing

@Suite("The limits of an execution that gas doesn't bound")
struct ExecutionLimitTests {
    @Test func timeEndsIt() {
        #expect(!ExecutionLimit(time: .seconds(3_600)).isExceeded)
        #expect(ExecutionLimit(time: .zero).isExceeded)
    }

    @Test func growingMemoryEndsIt() async throws {
        let limit = ExecutionLimit(time: .seconds(3_600), maxGrowth: 32 << 20)
        var held: [[UInt8]] = []
        while !limit.isExceeded, held.count < 64 {
            held.append([UInt8](repeating: 1, count: 8 << 20))
            try await Task.sleep(for: .milliseconds(20))
        }
        #expect(limit.isExceeded)
    }
}
