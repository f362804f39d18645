import CSpawn
import Foundation

/// How a program is started. It gets none of this process's other descriptors, whatever other threads open meanwhile.
struct Spawn {
    /// The descriptors that become its standard input, output and error output; nil for `/dev/null`.
    let streams: [Int32?]
    /// Whether it leaves the terminal. Otherwise it gets a process group of its own, which Ctrl-C doesn't reach.
    var isDetached = false
    /// Each as `NAME=value`.
    var variables = ProcessInfo.processInfo.environment.map { Array("\($0)=\($1)".utf8) }

    /// POSIX_SPAWN_SETSID of Linux, which Swift doesn't import.
    private static let newSession: Int32 = 0x80

    /// - Parameter words: its command line, with the program's name first.
    /// - Returns: 0, or the number of the error.
    func start(_ executable: String, _ words: [String], _ process: inout pid_t) -> Int32 {
        var (files, attributes) = (posix_spawn_file_actions_t(), posix_spawnattr_t())
        posix_spawn_file_actions_init(&files)
        posix_spawnattr_init(&attributes)
        defer {
            posix_spawn_file_actions_destroy(&files)
            posix_spawnattr_destroy(&attributes)
        }
        for (target, source) in zip(STDIN_FILENO..., streams) {
            if let source {
                posix_spawn_file_actions_adddup2(&files, source, target)
            } else {
                posix_spawn_file_actions_addopen(&files, target, "/dev/null", O_RDWR, 0)
            }
        }
        _ = spawn_closing_from(&files, STDERR_FILENO + 1)
        // This thread blocks signals, and this process ignores those that it catches.
        var (blocked, reset) = (sigset_t(), sigset_t())
        sigaddset(&reset, SIGTERM)
        posix_spawnattr_setsigmask(&attributes, &blocked)
        posix_spawnattr_setsigdefault(&attributes, &reset)
        let group = isDetached ? Self.newSession : POSIX_SPAWN_SETPGROUP
        posix_spawnattr_setflags(&attributes, Int16(group | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))
        let variables = variables.map { strdup($0.map { CChar(truncatingIfNeeded: $0) } + [0]) } + [nil]
        let arguments = words.map { strdup($0) } + [nil]
        defer { for text in variables + arguments { free(text) } }
        return posix_spawn(&process, executable, &files, &attributes, arguments, variables)
    }
}
