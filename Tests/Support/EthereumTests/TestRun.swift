import Foundation
import StarlingExecution
import StarlingTestVectors
import Synchronization

/// Runs the tests of https://github.com/ethereum/tests, or of a folder with files like theirs, on all cores.
package struct TestRun: Sendable {
    /// The folder with the tests, at any depth.
    package var folder: String
    /// Only tests whose name has this in it. A name is the file's path without its ending, as in a failure's line.
    package var only: String?
    /// Only this fork, by the name that the tests have for it.
    package var fork: String?
    /// Whether to print each instruction, as EIP-3155 writes it.
    package var traces = false
    package var threads = max(1, ProcessInfo.processInfo.activeProcessorCount)

    /// Whether to leave out the long files.
    package var isQuick = false

    /// Only one of so many files.
    package var sliceWidth = 1

    package init(_ folder: String) { self.folder = folder }

    /// Where `TEST_STARLING_ETHEREUM_TESTS` says that the tests are, or else in `ref/tests` beside the package; nil without them.
    package static let usualFolder: String? = {
        let package = TestVectors.repository.pathComponents.dropLast()
        let folder =
            ProcessInfo.processInfo.environment["TEST_STARLING_ETHEREUM_TESTS"]
            ?? (package + ["ref", "tests"]).joined(separator: "/")
        return FileManager.default.fileExists(atPath: folder) ? folder : nil
    }()

    /// The results of all tests.
    package func results() -> [TestResult] {
        let found = Mutex([TestResult]())
        run { _, results, _ in found.withLock { $0 += results } }
        return found.withLock { $0 }
    }

    /// Runs the tests, and gives the results of each file to `report` on some thread, one file after the other.
    ///
    /// - Parameter begin: gets each file before its tests run, on any thread.
    package func run(
        begin: @escaping @Sendable (_ file: String) -> Void = { _ in },
        report: @escaping @Sendable (_ file: String, _ results: [TestResult], _ progress: Double) -> Void
    ) {
        let files = self.files
        let next = Atomic(0)
        let reporting = Mutex(0)
        let workers = Marks(count: threads)
        DispatchQueue.concurrentPerform(iterations: threads) { worker in
            while case let index = next.add(1, ordering: .relaxed).oldValue, index < files.count {
                workers.set(worker, files[index])
                begin(files[index])
                let results = self.results(of: files[index])
                reporting.withLock { done in
                    done += 1
                    report(files[index], results, Double(done) / Double(files.count))
                }
            }
            workers.set(worker, "")
        }
    }

    /// Small files that take far longer than all others together: loops of billions of gas, once for each fork.
    static let longFiles = ["CALLBlake2f_MaxRounds", "static_Call50000_sha256", "loopMul", "loopExp"]

    /// The long files, then the others by descending size, so that no thread begins a long one at the end. Paths are relative to the
    /// folder.
    package var files: [String] {
        var files: [(path: String, size: Int)] = []
        guard let enumerator = FileManager.default.enumerator(atPath: folder) else { return [] }
        // What comes before the choice or the test's name within its file.
        let path = only.map { String($0.prefix { $0 != "[" && $0 != ":" }) }
        while let name = enumerator.nextObject() as? String {
            guard name.hasSuffix(".json"), path.map({ name.dropLast(5).contains($0) }) ?? true else { continue }
            if let rank = Self.longFiles.firstIndex(where: { name.contains($0) }) {
                if !isQuick { files.append((name, .max - rank)) }
            } else {
                files.append((name, (enumerator.fileAttributes?[.size] as? NSNumber)?.intValue ?? 0))
            }
        }
        files.sort { ($1.size, $0.path) < ($0.size, $1.path) }
        return stride(from: sliceWidth - 1, to: files.count, by: sliceWidth).map { files[$0].path }
    }

    private func results(of file: String) -> [TestResult] {
        let path = String(file.dropLast(5))
        guard let data = FileManager.default.contents(atPath: folder + "/" + file),
            let json = try? JSONValue(parsing: [UInt8](data))
        else { return [TestResult(path, "", .failed("the file can't be read"))] }
        return (json.members ?? []).flatMap { name, test in
            results(of: path.hasSuffix("/" + name) || path == name ? path : "\(path):\(name)", test)
        }
    }

    private func results(of name: String, _ json: JSONValue) -> [TestResult] {
        if json["blocks"] != nil {
            let test = BlockTest(name, json)
            guard fork == nil || fork == test.network else { return [] }
            return [Self.reasonNotToCount(name).map { TestResult(name, test.network, .uncounted($0)) } ?? test.run()]
        }
        guard json["transaction"] != nil, json["post"] != nil else { return [] }
        let test = StateTest(name, json)
        return test.forks.filter { fork == nil || $0 == fork }.flatMap { fork in
            if let reason = Self.reasonNotToCount(name) { return [TestResult(name, fork, .uncounted(reason))] }
            return test.run(fork, only: only.flatMap { $0.contains("[") ? $0 : nil }, traces: traces)
        }
    }

    private static let uncounted = [
        "/stEOF/": "EOF (EIP-3540 and others) isn't part of any fork",
        "/stEIP2537/": "a draft of EIP-2537, whose contracts had other addresses and prices",
    ]

    private static func reasonNotToCount(_ name: String) -> String? {
        uncounted.first { "/\(name)".contains($0.key) }?.value
    }
}
