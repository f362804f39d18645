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
        case .invalidName(let name):
            "'\(name)' is not a valid application name: use 1 to 16 characters from a-z, 0-9 and -"
        case .missing(let name): "the genesis requires the application \(name), which this binary doesn't include"
        case .unsupportedFork(let fork): "a chain with applications doesn't support the \(fork) fork"
        }
    }
}
