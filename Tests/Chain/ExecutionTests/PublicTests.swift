import Foundation
import StarlingEthereumTests
import StarlingTestIO
import Testing

@Suite("The EVM passes the public tests")
struct PublicTests {
    @Test(
        "a slice of them; ./Tools/conformance evm runs all",
        .enabled(if: TestRun.usualFolder != nil, "only with TEST_STARLING_ETHEREUM_TESTS, a clone of ethereum/tests"))
    func slice() {
        var run = TestRun(TestRun.usualFolder ?? "")
        run.sliceWidth = 50
        run.isQuick = true
        let results = run.results()
        for result in results {
            if case .failed(let why) = result.verdict { Issue.record("\(result.name) \(result.fork): \(why)") }
        }
        #expect(results.count > 100)
    }

    @Test("long files begin first though they are small, and a quick run leaves them out")
    func order() throws {
        let folder = TemporaryDirectory()
        for (name, size) in [("add.json", 20), ("call.json", 30), ("loopMul.json", 10)] {
            try folder.write(name, Data(count: size))
        }
        var run = TestRun(folder.path)
        #expect(run.files == ["loopMul.json", "call.json", "add.json"])
        run.isQuick = true
        #expect(run.files == ["call.json", "add.json"])
    }
}
