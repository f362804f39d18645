public import Foundation

/// A child process whose standard input is a pipe. It is killed with this object.
///
/// A status is the exit code, or the negated number of the signal that killed the process.
public final class TestProcess: Sendable {
    /// Where the process writes. It blocks while a pipe is full, so give a file to one that logs a lot unread.
    public enum Output {
        /// Standard output and standard error share a pipe.
        case merged
        /// Standard output is a pipe, and standard error is the test's own.
        case standardOnly
        /// Both go to the file at this path.
        case file(String)
    }

    /// The output ended before a line was complete.
    public struct EndOfOutput: Error {
        public let rest: String
    }

    private let process = Process()
    private let input = Pipe()
    private let pipe = Pipe()

    /// - Parameter command: the arguments of `env`: optional `NAME=VALUE` pairs, then a program and its arguments.
    public init(_ command: [String], in directory: String? = nil, output: Output = .merged) throws {
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = command
        if let directory { process.currentDirectoryURL = URL(fileURLWithPath: directory) }
        process.standardInput = input
        switch output {
        case .merged:
            process.standardOutput = pipe
            process.standardError = pipe
        case .standardOnly: process.standardOutput = pipe
        case .file(let path):
            try Data().write(to: URL(fileURLWithPath: path))
            let file = try FileHandle(forWritingTo: URL(fileURLWithPath: path))
            process.standardOutput = file
            process.standardError = file
            try pipe.fileHandleForWriting.close()
        }
        try process.run()
    }

    deinit { signal(SIGKILL) }

    /// Runs a command to its end, with empty input.
    public static func run(_ command: [String], in directory: String? = nil, output: Output = .merged) throws
        -> (status: Int32, output: String)
    {
        let result = try TestProcess(command, in: directory, output: output).finish()
        return (result.status, String(decoding: result.output, as: UTF8.self))
    }

    /// Returns the path of a program that was built with the tests, which run from a bundle or a runner in the build directory.
    public static func built(_ name: String) -> String {
        let runner = URL(fileURLWithPath: CommandLine.arguments[0])
        let directories = sequence(first: runner.deletingLastPathComponent()) { $0.deletingLastPathComponent() }
        let paths = directories.prefix(6).map { $0.appendingPathComponent(name).path }
        return paths.first { FileManager.default.isExecutableFile(atPath: $0) } ?? paths[0]
    }

    public var pid: Int32 { process.processIdentifier }

    public var isRunning: Bool { process.isRunning }

    /// Writes to the standard input.
    public func write(_ text: String) throws { try input.fileHandleForWriting.write(contentsOf: Data(text.utf8)) }

    /// Whether there is unread output, or the output has ended.
    public var hasOutput: Bool {
        var request = pollfd(fd: pipe.fileHandleForReading.fileDescriptor, events: Int16(POLLIN), revents: 0)
        return poll(&request, 1, 0) > 0
    }

    /// Waits for output, and returns what has arrived. It is empty only at the end.
    public func nextOutput() -> String { String(decoding: pipe.fileHandleForReading.availableData, as: UTF8.self) }

    /// Waits for the next line of output, and returns it without its line feed.
    public func line() throws -> String {
        var bytes: [UInt8] = []
        while let byte = try pipe.fileHandleForReading.read(upToCount: 1)?.first {
            if byte == UInt8(ascii: "\n") { return String(decoding: bytes, as: UTF8.self) }
            bytes.append(byte)
        }
        throw EndOfOutput(rest: String(decoding: bytes, as: UTF8.self))
    }

    /// Closes the standard input, reads the remaining output, and waits for the exit.
    public func finish() throws -> (status: Int32, output: [UInt8]) {
        try input.fileHandleForWriting.close()
        let output = [UInt8](try pipe.fileHandleForReading.readToEnd() ?? Data())
        return (wait(), output)
    }

    /// Blocks until the exit, and returns the status.
    public func wait() -> Int32 {
        process.waitUntilExit()
        return process.terminationReason == .exit ? process.terminationStatus : -process.terminationStatus
    }

    /// Like `wait()`, but a test's time limit can cancel it.
    public func exitStatus() async throws -> Int32 {
        while isRunning { try await Task.sleep(for: .milliseconds(20)) }
        return wait()
    }

    /// Sends a signal, unless the process has exited.
    public func signal(_ number: Int32) { if isRunning { kill(pid, number) } }

    /// Sends a signal, and returns the status after the exit.
    ///
    /// The default isn't SIGTERM, because children inherit the signal mask of the test's thread, which may block it.
    @discardableResult
    public func end(_ number: Int32 = SIGKILL) -> Int32 {
        signal(number)
        return wait()
    }
}
