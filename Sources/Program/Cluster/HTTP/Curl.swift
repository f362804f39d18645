import Foundation

/// Requests over TLS, by the system's program `curl`.
enum Curl {
    /// Returns the body of the response.
    static func post(_ body: [UInt8], to url: URL, headers: [String: String], timeout: Duration) async throws -> [UInt8]
    {
        // On the standard input, because other users can read a command line, and URLs and headers may hold secrets.
        let options =
            [
                ("url", url.absoluteString), ("proto", "=https"), ("max-time", "\(timeout / .seconds(1))"),
                ("header", "Content-Type: application/json"), ("data-raw", String(decoding: body, as: UTF8.self)),
            ] + headers.map { ("header", "\($0): \($1)") }
        let text = options.map { "\($0) = \(quoted($1))\n" }.joined()
        return try await withCheckedThrowingContinuation { continuation in
            Thread.detachNewThread { continuation.resume(with: Result { try run(text) }) }
        }
    }

    private static func quoted(_ text: String) -> String {
        let escapes = [("\\", "\\\\"), ("\"", "\\\""), ("\n", "\\n"), ("\r", "\\r")]
        return "\"" + escapes.reduce(text) { $0.replacingOccurrences(of: $1.0, with: $1.1, options: .literal) } + "\""
    }

    private static func run(_ options: String) throws -> [UInt8] {
        let (process, input, output) = (Process(), Pipe(), Pipe())
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = ["curl", "--disable", "--silent", "--globoff", "--config", "-"]
        (process.standardInput, process.standardOutput, process.standardError) = (input, output, FileHandle.nullDevice)
        // If curl isn't there, nobody reads.
        signal(SIGPIPE, SIG_IGN)
        try process.run()
        try? input.fileHandleForWriting.write(contentsOf: Data(options.utf8))
        try? input.fileHandleForWriting.close()
        let body = try? output.fileHandleForReading.read(upToCount: HTTPClient.maxResponseBytes)
        try? output.fileHandleForReading.close()
        process.waitUntilExit()
        switch process.terminationStatus {
        case 0: return Array(body ?? Data())
        case 60:
            throw RPCClient.Failure(
                description: "the server's certificate isn't trusted; set CURL_CA_BUNDLE to its CA certificate")
        case 127: throw RPCClient.Failure(description: "https needs curl; install it, or use http")
        default: throw HTTPClient.Failure.closed
        }
    }
}
