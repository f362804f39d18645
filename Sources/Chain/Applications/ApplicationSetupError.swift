public import Chain

/// Why a chain can't have an application, or a program can't follow a chain that has one.
public enum ApplicationSetupError: Error, Hashable, Sendable, CustomStringConvertible {
    /// No application can have this name.
    case invalidName(String)
    /// The genesis names this application, and the program lacks it.
    case missing(String)
    /// The genesis schedules a fork whose blocks can't have applications.
    case unsupportedFork(Fork)

    public var description: String {
        switch self {
        case .invalidName(let name): "'\(name)' can't be the name of an application: use 1 to 16 of a-z, 0-9 and -"
        case .missing(let name): "the genesis names the application \(name), which this program lacks"
        case .unsupportedFork(let fork): "a chain with applications can't have the fork \(fork)"
        }
    }
}
