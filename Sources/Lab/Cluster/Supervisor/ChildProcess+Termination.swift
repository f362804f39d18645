import Foundation
package import StarlingFiles

extension ChildProcess.Termination: CustomStringConvertible {
    /// Whether this is how a node terminates after a request to stop. A node that has only just started has no signal
    /// handler yet.
    var isOrderly: Bool { self == .exit(0) || self == .signal(SIGTERM) }

    /// Whether the node failed by itself: with an error status, or by a signal that users don't send to stop a
    /// process.
    var isCrash: Bool {
        switch self {
        case .exit(let status): status != 0
        case .signal(let number): ![SIGKILL, SIGTERM, SIGINT, SIGHUP].contains(number)
        }
    }

    package var description: String {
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
