import Foundation

/// The process of a node, and its log.
///
/// The node's standard input is a pipe from this process. The node stops when the pipe closes, so that no node
/// outlives its cluster, even if the cluster is killed.
final class NodeProcess: @unchecked Sendable {
    // `@unchecked Sendable`: only the cluster's own task uses it.
    private let process = Process()
    private let lifeline = Pipe()
    let log: String

    init(executable: String, arguments: [String], log: String) throws(ClusterError) {
        self.log = log
        if !FileManager.default.fileExists(atPath: log) {
            _ = FileManager.default.createFile(atPath: log, contents: nil)
        }
        guard let output = FileHandle(forWritingAtPath: log) else {
            throw .folder("the log \(log) can't be written; check the permissions of its folder")
        }
        output.seekToEndOfFile()
        process.executableURL = URL(fileURLWithPath: executable)
        process.arguments = arguments
        process.standardInput = lifeline
        process.standardOutput = output
        process.standardError = output
        do {
            try process.run()
        } catch {
            throw .spawn("\(executable): \(error.localizedDescription)")
        }
    }

    var pid: Int32 { process.processIdentifier }

    /// How the process ended; nil while it is running.
    var ending: Ending? {
        guard !process.isRunning else { return missedEnding }
        let status = process.terminationStatus
        return process.terminationReason == .uncaughtSignal ? .signal(status) : .exit(status)
    }

    /// How the process ended, if Foundation hasn't noticed. On a busy machine it sometimes never does, when many processes end
    /// at once, and a cluster would wait for them forever.
    private var missedEnding: Ending? {
        var info = siginfo_t()
        let result = waitid(P_PID, id_t(pid), &info, WEXITED | WNOHANG | WNOWAIT)
        guard result == 0, info.si_signo == SIGCHLD else { return nil }
        let status = info._sifields._sigchld.si_status
        return info.si_code == Int32(CLD_EXITED) ? .exit(status) : .signal(status)
    }

    /// Requests the node to stop, even if it is suspended.
    func terminate() {
        guard process.isRunning else { return }
        process.terminate()
        resume()
    }

    /// Kills the node.
    func kill() { send(SIGKILL) }

    /// Suspends the node: it keeps its connections but sends nothing.
    func suspend() { send(SIGSTOP) }

    func resume() { send(SIGCONT) }

    func send(_ signal: Int32) {
        if process.isRunning { Foundation.kill(process.processIdentifier, signal) }
    }

    /// Whether the node is suspended, by this cluster or by somebody else.
    var isSuspended: Bool {
        // proc(5): the state is the first field after the name, which is in parentheses.
        let text = (try? String(contentsOfFile: "/proc/\(pid)/stat", encoding: .utf8)) ?? ""
        return text.lastIndex(of: ")").map { text[$0...].dropFirst(2).hasPrefix("T") } ?? false
    }

    /// The most useful line at the end of the log: the last error message about an option if there is one, otherwise
    /// the last line.
    var lastLine: String {
        guard let file = FileHandle(forReadingAtPath: log) else { return "no message" }
        defer { try? file.close() }
        let size = (try? file.seekToEnd()) ?? 0
        try? file.seek(toOffset: size - min(size, 8192))
        let text = String(decoding: (try? file.read(upToCount: 8192)) ?? Data(), as: UTF8.self)
        let lines = text.split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }.filter { !$0.isEmpty }
        return lines.suffix(4).last { $0.hasPrefix("Error: ") } ?? lines.last ?? "no message"
    }
}
