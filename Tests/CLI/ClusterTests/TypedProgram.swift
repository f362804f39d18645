import Foundation
import Testing

/// A running program of Examples, whose keyboard and screen are pipes.
final class TypedProgram {
    private let process = Process()
    private let keyboard = Pipe()
    private let screen = Pipe()
    private var read = ""

    /// Starts a program that was built beside the tests.
    init(_ name: String, _ arguments: [String]) throws {
        process.executableURL = URL(fileURLWithPath: LocalClusterTests.executable).deletingLastPathComponent()
            .appendingPathComponent(name)
        process.arguments = arguments
        process.standardInput = keyboard
        process.standardOutput = screen
        process.standardError = screen
        try process.run()
    }

    deinit { if process.isRunning { kill(process.processIdentifier, SIGKILL) } }

    func type(_ line: String) throws { try keyboard.fileHandleForWriting.write(contentsOf: Data("\(line)\n".utf8)) }

    /// Whether there is unread output, or the program has exited.
    var hasOutput: Bool {
        var request = pollfd(fd: screen.fileHandleForReading.fileDescriptor, events: Int16(POLLIN), revents: 0)
        return !read.isEmpty || poll(&request, 1, 0) > 0
    }

    /// The next line on the screen.
    func line() throws -> String {
        while true {
            if let end = read.firstIndex(of: "\n") {
                defer { read = String(read[read.index(after: end)...]) }
                return String(read[..<end])
            }
            let data = screen.fileHandleForReading.availableData
            try #require(!data.isEmpty, "the program has ended")
            read += String(decoding: data, as: UTF8.self)
        }
    }

    /// The exit status after the end of what is typed.
    func end() throws -> Int32 {
        try keyboard.fileHandleForWriting.close()
        return status()
    }

    /// The exit status after Ctrl-C.
    func interrupt() -> Int32 {
        process.interrupt()
        return status()
    }

    /// The exit status of a program that ends by itself; nil if a signal has ended it.
    func status() -> Int32 {
        process.waitUntilExit()
        return process.terminationReason == .exit ? process.terminationStatus : -process.terminationStatus
    }
}
