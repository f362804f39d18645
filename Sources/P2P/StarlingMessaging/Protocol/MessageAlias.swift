/// Lets a message reach a type that the receiving program nests differently (docs/specs/messaging.md).
struct MessageAlias: Hashable, Sendable {
    static let maxBytes: Int = MessageName.maxLegacyBytes

    /// Names that state only a type's role, so that the enclosing type identifies the message.
    private static let roles: Set<Substring> = [
        "Args", "Arguments", "Body", "Call", "Command", "Event", "Input", "Message", "Msg", "Notification", "Output",
        "Parameters", "Params", "Payload", "Query", "Reply", "Req", "Request", "Response", "Result",
    ]

    /// The unqualified name.
    let name: String
    /// The start of the name of the type's module; empty if the application chose the message's name.
    let module: [UInt8]

    /// Whether a peer's type with this alias and the name `qualified` is the same message as `local`.
    func matches(_ local: MessageName, qualified: String) -> Bool {
        guard let other = local.alias, other.name == name else { return false }
        let isSameModule = module == other.module
        if !isSameModule, qualified == name || local.qualified == name { return true }
        return Self.paths(in: qualified).elementsEqual(Self.paths(in: local.qualified)) { left, right in
            let isWrapped = zip(left.reversed(), right.reversed()).allSatisfy { $0 == $1 }
            let hasSameStem = Self.stem(of: left) == Self.stem(of: right)
            // One module has no reason to declare a message twice, but a later version may move it into a namespace.
            return isSameModule ? isWrapped && hasSameStem : isWrapped || hasSameStem
        }
    }

    /// The components of a type's name, and those of each generic argument.
    private static func paths(in name: String) -> [[Substring]] {
        name.split { "<>(), ".contains($0) }.map { $0.split(separator: ".") }
    }

    private static func stem(of path: [Substring]) -> ArraySlice<Substring> {
        path[(path.lastIndex { !roles.contains($0) } ?? 0)...]
    }
}
