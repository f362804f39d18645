import Foundation
import StarlingFiles

/// The process of a node, and its log.
///
/// The node's standard input is a pipe from this process. The node stops when the pipe closes, so that no node
/// outlives its cluster, even if the cluster is killed.
final class NodeProcess: Sendable {
    let log: String
    /// The size of the log when this process started. Earlier runs of the node wrote to the same file.
    private let logStart: UInt64
    private let child: ChildProcess
    private let lifeline = Pipe()

    init(executable: String, arguments: [String], log: String) throws(ClusterError) {
        self.log = log
        let output = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard output >= 0 else {
            throw .folder("the log \(log) can't be written; check the permissions of its directory")
        }
        logStart = UInt64(max(0, lseek(output, 0, SEEK_END)))
        let input = lifeline.fileHandleForReading
        defer {
            close(output)
            try? input.close()
        }
        do {
            child = try ChildProcess(
                [executable] + arguments, executable: executable, input: input.fileDescriptor, output: output,
                error: output)
        } catch {
            throw .spawn("\(executable): \(error)")
        }
    }

    /// Reaps a process that is still running, so that it doesn't become a zombie when the closed pipe stops it.
    deinit {
        guard termination == nil else { return }
        Thread.detachNewThread { [child] in child.wait() }
    }

    var pid: Int32 { child.pid }

    /// How the process terminated, or nil while it is running.
    var termination: ChildProcess.Termination? { child.termination }

    /// Requests the node to stop, even if it is suspended.
    func terminate() {
        send(SIGTERM)
        resume()
    }

    /// Kills the node.
    func kill() { send(SIGKILL) }

    /// Suspends the node: it keeps its connections but sends nothing.
    func suspend() { send(SIGSTOP) }

    func resume() { send(SIGCONT) }

    func send(_ signal: Int32) { child.send(signal) }

    /// Whether the node is suspended, by this cluster or by somebody else.
    var isSuspended: Bool {
        // proc(5): the state is the first field after the name, which is in parentheses.
        let text = (try? String(contentsOfFile: "/proc/\(pid)/stat", encoding: .utf8)) ?? ""
        return text.lastIndex(of: ")").map { text[$0...].dropFirst(2).hasPrefix("T") } ?? false
    }

    /// The last `Error: ` line among the log's final four lines, or otherwise the final line.
    var lastLine: String {
        guard let file = FileHandle(forReadingAtPath: log) else { return "no message" }
        defer { try? file.close() }
        let size = (try? file.seekToEnd()) ?? 0
        try? file.seek(toOffset: max(logStart, size - min(size, 8192)))
        let text = String(decoding: (try? file.read(upToCount: 8192)) ?? Data(), as: UTF8.self)
        let lines = text.split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }.filter { !$0.isEmpty }
        return lines.suffix(4).last { $0.hasPrefix("Error: ") } ?? lines.last ?? "no message"
    }
}
