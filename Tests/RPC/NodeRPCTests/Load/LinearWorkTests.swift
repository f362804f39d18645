import Foundation
import StarlingDevChain
import StarlingJSONRPC
import StarlingNodeRPC
import Testing

/// Sends every method large arguments at two sizes, and compares the work.
///
/// A quadratic can hide anywhere, even in the standard library, so no counter would see all of them. The measure is therefore the CPU
/// time of a process that runs nothing else. It doesn't depend on the machine's speed or load, because only a ratio is checked.
@Suite("The work for a request is linear in its size")
struct LinearWorkTests {
    private static let methods = RPCMethod.all + RPCMethod.development
    private static let (smallCount, largeCount) = (500, 8000)
    /// Linear work grows at most 16 times, and quadratic work up to 256 times.
    private static let maxRatio = 48.0

    private static func names(_ method: RPCMethod) -> [String] { method.parameters.map { $0.filter { $0 != "?" } } }

    @Test func everyParameterHasArguments() {
        for method in Self.methods {
            for name in Self.names(method) where LargeArguments.parameter(name) == nil {
                Issue.record("\(method.name): add the parameter '\(name)' to LargeArguments")
            }
        }
    }

    @Test(.timeLimit(.minutes(20)))
    func everyMethod() async {
        await #expect(processExitsWith: .success) {
            try await DevelopmentTests.withChain { try await LinearWorkTests.measureAll($0) }
        }
    }

    private static func measureAll(_ client: RPCClient) async throws {
        // For each valid argument, whether any method has accepted it. If none has, it tests only an error path.
        var isAccepted: [String: Bool] = [:]
        var texts: [String: [String]] = [:]
        for method in methods {
            let parameters = names(method).map { LargeArguments.parameter($0) ?? .init(small: "null") }
            for (index, parameter) in parameters.enumerated() {
                let shapes =
                    parameter.valid.map { ("\(names(method)[index]): \($0)", $1) }
                    + LargeArguments.generic.map { ($0, $1) }
                for (shape, generator) in shapes.sorted(by: { $0.0 < $1.0 }) {
                    let arguments = texts[shape] ?? [smallCount, largeCount].map(generator)
                    texts[shape] = arguments
                    let bodies = arguments.map { argument in
                        var values = parameters.map(\.small)
                        values[index] = argument
                        let list = values.joined(separator: ",")
                        return Array(#"{"jsonrpc":"2.0","id":1,"method":"\#(method.name)","params":[\#(list)]}"#.utf8)
                    }
                    let (ratio, hasResult) = try await compare(bodies, client)
                    // Stops at the first failure, because each quadratic call takes seconds.
                    try #require(ratio <= maxRatio, "\(method.name), parameter \(index), \(shape): \(Int(ratio)) times")
                    if LargeArguments.generic[shape] == nil {
                        isAccepted[shape] = hasResult || isAccepted[shape] == true
                    }
                }
            }
        }
        let refused = isAccepted.filter { !$0.value }.keys.sorted()
        // testing_buildBlockV1 decodes the attributes, and then refuses the unknown parent.
        #expect(refused == ["attributes: withdrawals"], "no method accepts \(refused)")
    }

    /// Noise only adds time, so a high ratio is measured again, and the smallest times count.
    private static func compare(_ bodies: [[UInt8]], _ client: RPCClient) async throws -> (Double, hasResult: Bool) {
        var (times, hasResult) = ([Double.infinity, .infinity], false)
        for _ in 0..<4 {
            for (index, body) in bodies.enumerated() {
                let start = cpuSeconds
                let reply = try await client.http.post(body)
                times[index] = min(times[index], cpuSeconds - start)
                #expect(reply.status == 200)
                hasResult = reply.body.starts(with: #"{"jsonrpc":"2.0","id":1,"result""#.utf8)
            }
            if times[1] <= maxRatio * times[0] { break }
        }
        return (times[1] / times[0], hasResult)
    }

    private static var cpuSeconds: Double {
        var time = timespec()
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }
}
