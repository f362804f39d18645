import Foundation
import StarlingFiles
import StarlingPrimitives

/// Runs a cluster in the background, so that it outlives the command that starts it.
///
/// The command starts the binary again in a new session, and forwards its output. When the nodes are up, the cluster
/// writes a zero byte as a signal, and redirects its further output to `cluster.log` in its directory.
package enum Background {
    /// Starts a cluster, and waits until its nodes are up or it has exited.
    ///
    /// - Parameters:
    ///   - words: its command line, with the program's name first.
    ///   - stop: whether the user has interrupted the command, in which case the cluster is stopped.
    /// - Returns: the exit status for this process.
    package static func start(_ executable: String, _ words: [String], stop: () -> Bool) throws(ClusterError) -> Int32 {
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { throw failure(errno) }
        defer { close(ends[0]) }
        let process: ChildProcess = try spawn(executable, words, output: ends[1])
        var (buffer, isStopped) = ([UInt8](repeating: 0, count: 4_096), false)
        while true {
            if !isStopped, stop() {
                process.send(SIGTERM)
                isStopped = true
            }
            var state = pollfd(fd: ends[0], events: Int16(POLLIN), revents: 0)
            guard poll(&state, 1, 100) > 0 else { continue }
            let count = read(ends[0], &buffer, buffer.count)
            guard count > 0 else { break }
            OutputDescriptor.standardOutput.write(buffer[..<count].filter { $0 != 0 })
            if buffer[count - 1] == 0, !isStopped { return 0 }
        }
        process.wait()
        return isStopped ? 130 : 1
    }

    private static func failure(_ error: Int32) -> ClusterError {
        .control("the cluster can't be started in the background: \(String(cString: strerror(error)))")
    }

    /// Starts the cluster's process, and closes `output` in this one.
    private static func spawn(_ executable: String, _ words: [String], output: Int32) throws(ClusterError)
        -> ChildProcess
    {
        defer { close(output) }
        // The child needs the original environment. The environment variables that set options have since been removed
        // from this process, to hide them from the nodes.
        let original: Data = (try? FileHandle(forReadingAtPath: "/proc/self/environ")?.readToEnd()) ?? Data()
        do {
            return try ChildProcess(
                words, executable: executable, output: output, error: STDERR_FILENO,
                environment: original.split(separator: 0).map { [UInt8]($0) }, startsSession: true)
        } catch {
            throw failure(error.code)
        }
    }

    /// Redirects the output to `cluster.log`, and signals the command that started this process to exit.
    static func leaveTerminal(folder: String, command: String) throws(ClusterError) {
        let path = folder + "/cluster.log"
        let log = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard log >= 0 else { throw .folder("\(path) can't be written: \(String(cString: strerror(errno)))") }
        defer { close(log) }
        Console.say("The cluster is running in the background and logs to \(path). To stop it:")
        Console.say("  \(command) cluster down --cluster \(folder.shellQuoted)")
        dup2(log, STDERR_FILENO)
        Console.write("\0")
        dup2(log, STDOUT_FILENO)
    }

    /// Stops a cluster as Ctrl-C does, and waits for its exit. The cluster kills nodes that take too long.
    ///
    /// - Parameter waiting: called repeatedly once the wait exceeds two seconds.
    package static func end(_ cluster: ControlClient, waiting: () -> Void) throws(ClusterError) {
        guard let process = cluster.process, kill(process, SIGTERM) == 0 else {
            throw .control(
                "the cluster's process is in another PID namespace or has exited; stop it where it was started")
        }
        let began = ContinuousClock.now
        // proc(5): `exe` disappears when a process exits, even before its parent has reaped it.
        while access("/proc/\(process)/exe", F_OK) == 0 || hasThreads(process) {
            if began.duration(to: .now) > .seconds(2) { waiting() }
            Thread.sleep(forTimeInterval: 0.02)
        }
    }

    /// Whether a process has threads besides its main thread, which may exit before the others in a Swift program.
    private static func hasThreads(_ process: pid_t) -> Bool {
        ((try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(process)/task"))?.count ?? 0) > 1
    }
}
