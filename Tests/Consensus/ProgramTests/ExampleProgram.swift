import Foundation
import StarlingTestIO
import StarlingTestVectors
import Testing

/// A consensus program in a process of its own, which ends with this value.
final class ExampleProgram: Sendable {
    static let folder =
        TestVectors.repository.path + "/Examples/consensus-program"
    static let hasNode = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").contains {
        FileManager.default.isExecutableFile(atPath: $0 + "/node")
    }

    let path: String
    private let process: TestProcess
    private let directory = TemporaryDirectory()

    /// A file of the examples.
    convenience init(_ file: String) throws {
        try self.init([file.hasSuffix(".js") ? "node" : "python3", Self.folder + "/" + file])
    }

    /// A subclass of the examples' `Consensus`.
    convenience init(methods: String, at path: String? = nil) throws {
        let body = methods.split(separator: "\n").map { "    " + $0 }.joined(separator: "\n")
        try self.init(
            code: "import time\nfrom starling_consensus import *\nclass Own(Consensus):\n\(body)\nserve(Own)", at: path)
    }

    convenience init(code: String, at path: String? = nil) throws {
        try self.init(["PYTHONPATH=" + Self.folder, "python3", "-c", code], at: path)
    }

    private init(_ command: [String], at path: String? = nil) throws {
        self.path = path ?? directory.path("plugin.sock")
        process = try TestProcess(command + [self.path], output: .standardOnly)
        // It says so once it listens.
        try #require(!process.nextOutput().isEmpty)
    }

    func end() { process.end() }
}
