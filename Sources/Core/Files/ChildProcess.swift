import CSpawn
import StarlingLibC
import Synchronization

/// A child process, started with `posix_spawn`.
///
/// The child inherits only its three standard streams. Any other descriptor, such as a pipe that another thread has just opened,
/// would stay open for as long as the child runs. The child also gets its own process group, so Ctrl-C reaches only the parent,
/// which decides when to stop it.
///
/// The owner must reap the child, by calling ``wait()`` or by polling ``termination``.
package final class ChildProcess: Sendable {
    /// How a process terminated.
    package enum Termination: Hashable, Sendable {
        case exit(Int32)
        case signal(Int32)
    }

    /// The reason why a process couldn't be started.
    package struct SpawnError: Error, CustomStringConvertible {
        /// The `errno` value: `ENOENT` if the executable doesn't exist.
        package let code: Int32

        package var description: String { String(cString: strerror(code)) }
    }

    package let pid: Int32
    /// Set when the child is reaped. Until then, the system can't reuse its process ID.
    private let reaped: Mutex<Termination?> = Mutex(nil)

    #if canImport(Darwin)
        private static let newSessionFlag: Int32 = POSIX_SPAWN_SETSID
        private static let platformFlags: Int32 = POSIX_SPAWN_CLOEXEC_DEFAULT
    #else
        /// Linux's `POSIX_SPAWN_SETSID`, which Swift doesn't import.
        private static let newSessionFlag: Int32 = 0x80
        private static let platformFlags: Int32 = 0
    #endif

    /// Starts a process.
    ///
    /// - Parameters:
    ///   - arguments: The command line, beginning with the program's name.
    ///   - executable: The path of the executable, or nil to search `PATH` for the program's name.
    ///   - input: The descriptor for the child's standard input, or nil for `/dev/null`.
    ///   - output: The descriptor for its standard output, or nil for `/dev/null`.
    ///   - error: The descriptor for its standard error, or nil for `/dev/null`.
    ///   - environment: Its environment as `NAME=value` entries, or nil to inherit the current one.
    ///   - startsSession: Whether the child starts a new session, which detaches it from the terminal.
    package init(
        _ arguments: [String], executable: String? = nil, input: Int32? = nil, output: Int32? = nil,
        error: Int32? = nil, environment: [[UInt8]]? = nil, startsSession: Bool = false
    ) throws(SpawnError) {
        #if canImport(Darwin)
            var (actions, attributes): (posix_spawn_file_actions_t?, posix_spawnattr_t?) = (nil, nil)
        #else
            var (actions, attributes): (posix_spawn_file_actions_t, posix_spawnattr_t) = (.init(), .init())
        #endif
        posix_spawn_file_actions_init(&actions)
        posix_spawnattr_init(&attributes)
        defer {
            posix_spawn_file_actions_destroy(&actions)
            posix_spawnattr_destroy(&attributes)
        }
        for (source, target) in [(input, STDIN_FILENO), (output, STDOUT_FILENO), (error, STDERR_FILENO)] {
            if let source {
                posix_spawn_file_actions_adddup2(&actions, source, target)
            } else {
                posix_spawn_file_actions_addopen(&actions, target, "/dev/null", O_RDWR, 0)
            }
        }
        _ = spawn_closing_from(&actions, STDERR_FILENO + 1)

        // The calling thread may block signals, and this process may ignore SIGTERM. A child that inherited either couldn't be stopped.
        var signals: sigset_t = sigset_t()
        sigemptyset(&signals)
        posix_spawnattr_setsigmask(&attributes, &signals)
        sigaddset(&signals, SIGTERM)
        posix_spawnattr_setsigdefault(&attributes, &signals)
        let group: Int32 = startsSession ? Self.newSessionFlag : POSIX_SPAWN_SETPGROUP
        posix_spawnattr_setflags(
            &attributes, Int16(group | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | Self.platformFlags))

        let argv: [UnsafeMutablePointer<CChar>?] = arguments.map { strdup($0) } + [nil]
        var envp: [UnsafeMutablePointer<CChar>?] =
            (environment ?? []).map { strdup($0.map(CChar.init(truncatingIfNeeded:)) + [0]) } + [nil]
        defer { for string in argv + envp { free(string) } }
        var pid: pid_t = 0
        let code: Int32 = envp.withUnsafeMutableBufferPointer { given in
            (executable == nil ? posix_spawnp : posix_spawn)(
                &pid, executable ?? arguments[0], &actions, &attributes, argv,
                environment == nil ? environ : given.baseAddress)
        }
        guard code == 0 else { throw SpawnError(code: code) }
        self.pid = pid
    }

    /// How the child terminated, or nil while it is running. Reaps the child without blocking.
    package var termination: Termination? {
        reaped.withLock { termination in
            var status: Int32 = 0
            guard termination == nil, waitpid(pid, &status, WNOHANG) != 0 else { return termination }
            // wait(2): the lowest seven bits are the signal, and the second byte is the exit status.
            termination = status & 0x7f == 0 ? .exit(status >> 8 & 0xff) : .signal(status & 0x7f)
            return termination
        }
    }

    /// Blocks until the child terminates, and reaps it.
    ///
    /// - Returns: Nil if the system has discarded the status, as it does when this process ignores `SIGCHLD`.
    @discardableResult
    package func wait() -> Termination? {
        if let known = reaped.withLock({ $0 }) { return known }
        // WNOWAIT leaves the reaping to `termination`, so the lock isn't held while this call blocks.
        var info: siginfo_t = siginfo_t()
        while waitid(P_PID, id_t(pid), &info, WEXITED | WNOWAIT) < 0 {
            guard errno == EINTR else { return reaped.withLock { $0 } }
        }
        return termination
    }

    /// Sends a signal to the child. Does nothing once the child is reaped, because its process ID may have been reused.
    package func send(_ signal: Int32) {
        reaped.withLock { if $0 == nil { kill(pid, signal) } }
    }
}
