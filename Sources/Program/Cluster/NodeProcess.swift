import Foundation
import Synchronization

/// The process of a node, and its log.
///
/// The node's standard input is a pipe from this process. The node stops when the pipe closes, so that no node
/// outlives its cluster, even if the cluster is killed.
final class NodeProcess: Sendable {
    let pid: Int32
    let log: String
    private let lifeline = Pipe()
    /// Set when the process is reaped. Until then its id can't be another's.
    private let reaped = Mutex<Ending?>(nil)

    init(executable: String, arguments: [String], log: String) throws(ClusterError) {
        self.log = log
        let output = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o666)
        guard output >= 0 else {
            throw .folder("the log \(log) can't be written; check the permissions of its directory")
        }
        let input = lifeline.fileHandleForReading
        defer {
            close(output)
            try? input.close()
        }
        var process: pid_t = 0
        let error = Spawn(streams: [input.fileDescriptor, output, output]).start(
            executable, [executable] + arguments, &process)
        guard error == 0 else { throw .spawn("\(executable): \(String(cString: strerror(error)))") }
        pid = process
    }

    /// The node stops when the pipe closes, and must not stay as a zombie.
    deinit {
        guard ending == nil else { return }
        Thread.detachNewThread { [pid] in while waitpid(pid, nil, 0) < 0, errno == EINTR {} }
    }

    /// How the process ended; nil while it is running.
    var ending: Ending? {
        reaped.withLock { ending in
            var status: Int32 = 0
            guard ending == nil, waitpid(pid, &status, WNOHANG) != 0 else { return ending }
            // wait(2): the lowest seven bits are the signal.
            ending = status & 0x7f == 0 ? .exit(status >> 8 & 0xff) : .signal(status & 0x7f)
            return ending
        }
    }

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

    func send(_ signal: Int32) {
        reaped.withLock { if $0 == nil { Foundation.kill(pid, signal) } }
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
