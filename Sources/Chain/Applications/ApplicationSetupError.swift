public import StarlingBlocks

/// The reason why a chain's applications can't be set up.
public enum ApplicationSetupError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The name isn't a valid application name.
    case invalidName(String)
    /// The genesis names this application, but the binary doesn't include it.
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
