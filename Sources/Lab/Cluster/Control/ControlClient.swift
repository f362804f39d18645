import Foundation
import StarlingFiles

/// A connection from another terminal to a running cluster of the same user.
package struct ControlClient: Sendable {
    private let path: String

    package static var hasClusters: Bool { !running().isEmpty }

    /// Finds the cluster in `folder`. If `folder` is nil, finds the only running cluster that the caller may mean (`isImplied`).
    package init(folder: String?) throws(ClusterError) {
        let running = Self.running()
        if let folder {
            let wanted = UserPath(folder).absolute
            guard let found = running.first(where: { $0.folder.map { Self.isSame($0, wanted) } == true }) else {
                let others =
                    running.isEmpty
                    ? "you run none elsewhere, and can't control another user's"
                    : "running: " + running.map(Self.label).joined(separator: ", ")
                let verb = running.contains { $0.folder == nil } ? "responding" : "running"
                throw .control("no cluster is \(verb) in \(wanted) (\(others))")
            }
            path = found.path
            return
        }
        guard !running.isEmpty else {
            throw .control("no cluster is running; start one with '\(ProgramName.invoked) cluster'")
        }
        let implied = running.filter { Self.isImplied($0.path) }
        guard let only = implied.first, implied.count == 1 else {
            let problem =
                implied.isEmpty ? "no cluster was started from this directory" : "\(running.count) clusters are running"
            throw .control(
                "\(problem); choose one with --cluster DIRECTORY: " + running.map(Self.label).joined(separator: ", "))
        }
        path = only.path
    }

    /// Whether a command without `--cluster` may mean the cluster at a socket. A person at a terminal may mean any. A script may be
    /// one of several jobs of a user, so its working directory must contain that of the cluster, or be within it.
    private static func isImplied(_ path: String) -> Bool {
        guard !OutputDescriptor(STDIN_FILENO).isScreen else { return true }
        let theirs = process(at: path).flatMap {
            try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\($0)/cwd")
        }
        return theirs.map { areRelated($0, FileManager.default.currentDirectoryPath) } ?? false
    }

    /// Whether one directory contains the other. The root directory and a deleted one, whose path is empty, match only themselves.
    static func areRelated(_ one: String, _ other: String) -> Bool {
        let pairs = Array(zip(one.split(separator: "/"), other.split(separator: "/")))
        return one == other || !pairs.isEmpty && pairs.allSatisfy(==)
    }

    /// Sends a request and waits for the reply, for at most 10 s.
    ///
    /// - Throws: `control` if the cluster refuses the request, or doesn't respond.
    package func ask(_ request: ControlRequest) throws(ClusterError) -> ControlReply {
        try ControlReply.accepted(Self.ask(request, at: path))
    }

    /// The cluster's process ID; nil if it has exited, or is in another PID namespace.
    var process: pid_t? { Self.process(at: path) }

    private static func process(at path: String) -> pid_t? {
        guard let socket = UnixSocket.connect(to: path) else { return nil }
        defer { socket.end() }
        // unix(7): `struct ucred` consists of the process, user and group IDs.
        var (credentials, size) = ([Int32](repeating: 0, count: 3), socklen_t(12))
        let result = getsockopt(socket.descriptor, SOL_SOCKET, SO_PEERCRED, &credentials, &size)
        return result == 0 && credentials[0] > 0 ? credentials[0] : nil
    }

    private static func label(_ cluster: (path: String, folder: String?)) -> String {
        cluster.folder ?? "process \(UserPath(cluster.path).name.prefix(while: \.isNumber)), which doesn't respond"
    }

    /// Lists the clusters that listen on their sockets. One that is suspended or busy has no known data directory.
    private static func running() -> [(path: String, folder: String?)] {
        let files = (try? FileManager.default.contentsOfDirectory(atPath: UnixSocket.folder)) ?? []
        return files.filter { $0.hasSuffix(".sock") }.sorted().compactMap { file in
            let path = UnixSocket.folder + "/" + file
            let folder = ask(ControlRequest(.status), at: path)?.folder
            return access(path, F_OK) == 0 ? (path, folder) : nil
        }
    }

    /// Sends a request to a socket. Returns nil if there is no reply. Removes the socket if its cluster was killed.
    private static func ask(_ request: ControlRequest, at path: String) -> ControlReply? {
        guard let socket = UnixSocket.connect(to: path) else {
            if errno == ECONNREFUSED { unlink(path) }
            return nil
        }
        defer { socket.end() }

        guard let line = try? JSONEncoder().encode(request) else { return nil }
        socket.writeLine(line)
        return socket.readLine(atMost: 64 << 20).flatMap { try? JSONDecoder().decode(ControlReply.self, from: $0) }
    }

    /// Whether two paths refer to the same directory after symbolic links are resolved.
    private static func isSame(_ one: String, _ other: String) -> Bool {
        var (a, b) = (stat(), stat())
        return one == other
            || stat(one, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino
    }
}
