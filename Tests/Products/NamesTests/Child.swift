import Foundation
import TestVectors
import Testing

/// A process of a test, which ends with it.
final class Child {
    private static let root = TestVectors.repository

    private let process = Process()
    private let output = Pipe()

    private init(_ arguments: [String]) throws {
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = arguments
        (process.standardOutput, process.standardError) = (output, output)
        try process.run()
    }

    deinit { end() }

    /// The program of Examples/Names. `swift test` runs from a bundle or a runner in the build folder.
    static func names(_ arguments: [String]) throws -> Child {
        let folders = sequence(first: URL(fileURLWithPath: CommandLine.arguments[0])) { $0.deletingLastPathComponent() }
        let paths = folders.prefix(6).map { $0.appendingPathComponent("names").path }
        return try Child([try #require(paths.first { FileManager.default.isExecutableFile(atPath: $0) })] + arguments)
    }

    /// Examples/application-program, once it listens.
    static func python(at socket: String) throws -> Child {
        let child = try Child(["python3", root.path + "/Examples/application-program/names.py", socket])
        try #require(child.nextOutput().hasPrefix("runs the application"))
        return child
    }

    /// A program that answers each request with these bytes: once, or without an end.
    static func answering(_ hex: String, forever: Bool, at socket: String) throws -> Child {
        let script = """
            import socket, sys
            server = socket.socket(socket.AF_UNIX)
            server.bind(sys.argv[1])
            server.listen()
            print("listens", flush=True)
            node = server.accept()[0]
            node.sendall(bytes.fromhex(sys.argv[2]))
            while \(forever ? "True" : "node.recv(1024)"):
                node.sendall(bytes.fromhex(sys.argv[2]) * \(forever ? 4096 : 0))
            """
        let child = try Child(["python3", "-c", script, socket, hex])
        try #require(child.nextOutput().hasPrefix("listens"))
        return child
    }

    /// The response of a node to a call of JSON-RPC.
    static func call(_ method: String, _ parameters: String, at url: String) throws -> String {
        let script = """
            import http.client, sys
            node = http.client.HTTPConnection(sys.argv[1].split("/")[2])
            node.request("POST", "/", sys.argv[2], {"Content-Type": "application/json"})
            print(node.getresponse().read().decode())
            """
        let request = #"{"jsonrpc":"2.0","id":1,"method":"\#(method)","params":[\#(parameters)]}"#
        return try Child(["python3", "-c", script, url, request]).result().output
    }

    /// A path for a socket or a folder.
    static func temporaryPath() -> String { "/tmp/starling-names-\(UUID().uuidString.prefix(8))" }

    func nextOutput() -> String { String(decoding: output.fileHandleForReading.availableData, as: UTF8.self) }

    /// Waits for its end.
    func result() -> (status: Int32, output: String) {
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        return (process.terminationStatus, text)
    }

    func signal(_ number: Int32) { if process.isRunning { kill(process.processIdentifier, number) } }

    func end() {
        signal(SIGKILL)
        process.waitUntilExit()
    }
}
