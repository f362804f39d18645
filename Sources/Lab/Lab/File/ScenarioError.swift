import StarlingPrimitives

/// Why a scenario can't run: one sentence, with the position in the file.
package struct ScenarioError: Error, Sendable, Hashable, CustomStringConvertible {
    package let description: String

    /// - Parameter description: the message. Invisible characters, which may come from the file, are escaped.
    package init(_ description: String) { self.description = description.visible }
}
