import Files
import Foundation

/// Makes HTTPS requests by running the system's `curl`.
enum Curl {
    /// Returns the body of the response.
    static func post(_ body: [UInt8], to url: URL, headers: [String: String], timeout: Duration) async throws -> [UInt8]
    {
        // The options go to standard input: URLs and headers may contain secrets, and other users can read a command
        // line.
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
        let (input, output): (Pipe, Pipe) = (Pipe(), Pipe())
        let process: ChildProcess
        do {
            process = try ChildProcess(
                ["curl", "--disable", "--silent", "--globoff", "--config", "-"],
                input: input.fileHandleForReading.fileDescriptor, output: output.fileHandleForWriting.fileDescriptor)
        } catch {
            throw RPCClient.Failure(
                description: error.code == ENOENT
                    ? "https needs curl; install it, or use http" : "curl can't be started: \(error)")
        }
        try? input.fileHandleForReading.close()
        try? output.fileHandleForWriting.close()
        // curl may exit before it has read all options.
        signal(SIGPIPE, SIG_IGN)
        try? input.fileHandleForWriting.write(contentsOf: Data(options.utf8))
        try? input.fileHandleForWriting.close()
        let body = try? output.fileHandleForReading.read(upToCount: HTTPClient.maxResponseBytes)
        try? output.fileHandleForReading.close()
        switch process.wait() {
        case .exit(0): return Array(body ?? Data())
        case .exit(60):
            throw RPCClient.Failure(
                description: "the server's certificate isn't trusted; set CURL_CA_BUNDLE to its CA certificate")
        default: throw HTTPClient.Failure.closed
        }
    }
}
