/// Lets a message reach a type that the receiving program nests differently (docs/specs/messaging.md).
struct MessageAlias: Hashable, Sendable {
    static let maxBytes: Int = MessageName.maxLegacyBytes

    /// The unqualified name.
    let name: String
    /// The name of the type's module, truncated to `maxBytes`; empty if the application chose the message's name.
    let module: [UInt8]

    /// Whether a peer's type with this alias and the name `qualified` is the same message as `local`.
    ///
    /// Two types of one module are different messages, and so are two with different enclosing types.
    func matches(_ local: MessageName, qualified: String) -> Bool {
        guard let other = local.alias, other.name == name, other.module != module else { return false }
        return qualified == name || local.qualified == name || qualified.hasSuffix("." + local.qualified)
            || local.qualified.hasSuffix("." + qualified)
    }
}
