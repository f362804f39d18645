import Foundation

/// The way in which a process ended.
enum Ending: Hashable, Sendable, CustomStringConvertible {
    case exit(Int32)
    case signal(Int32)

    /// Whether a node ends in this way after a request to stop. One that has only just begun catches no signal yet.
    var isOrderly: Bool { self == .exit(0) || self == .signal(SIGTERM) }

    /// Whether the node failed by itself: with an error status, or by a signal that users don't send to stop a
    /// process.
    var isCrash: Bool {
        switch self {
        case .exit(let status): status != 0
        case .signal(let number): ![SIGKILL, SIGTERM, SIGINT, SIGHUP].contains(number)
        }
    }

    var description: String {
        switch self {
        case .exit(let status): "exit status \(status)"
        case .signal(let number): "signal \(number)" + (Self.names[number].map { " (\($0))" } ?? "")
        }
    }

    private static let names: [Int32: String] = [
        SIGHUP: "SIGHUP", SIGINT: "SIGINT", SIGILL: "SIGILL", SIGTRAP: "SIGTRAP", SIGABRT: "SIGABRT", SIGBUS: "SIGBUS",
        SIGFPE: "SIGFPE", SIGKILL: "SIGKILL", SIGSEGV: "SIGSEGV", SIGPIPE: "SIGPIPE", SIGTERM: "SIGTERM",
    ]
}
