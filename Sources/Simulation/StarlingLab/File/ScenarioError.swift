import Primitives

/// Why a scenario can't run: one sentence, with the position in the file.
public struct ScenarioError: Error, Sendable, Hashable, CustomStringConvertible {
    public let description: String

    /// - Parameter description: the message. Invisible characters, which may come from the file, are escaped.
    public init(_ description: String) { self.description = description.visible }
}
