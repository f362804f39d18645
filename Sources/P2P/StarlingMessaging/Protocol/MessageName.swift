import Synchronization

/// The wire names of a message type.
package struct MessageName: Hashable, Sendable {
    static let maxBytes: Int = 255
    static let maxLegacyBytes: Int = 64

    /// The name in version 2, such as `Get.Request`.
    package let qualified: String
    /// The name in version 1, such as `Request`.
    let legacy: String
    /// Whether the application chose the name.
    let isExplicit: Bool
    /// The Swift name with its module, which is unique within the program.
    let typeName: String
    /// Nil if `legacy` is too long.
    let alias: MessageAlias?

    private enum Form { case legacy, qualified, empty }

    /// Selects what the default `messageName` returns. An explicit name can equal either default, so only varying the
    /// default shows whether a type uses it.
    private static let form: TaskLocal<Form> = TaskLocal(wrappedValue: .legacy)
    private static let cache: Mutex<[ObjectIdentifier: MessageName]> = Mutex([:])

    package static func of<Value: P2PMessage>(_ type: Value.Type) -> MessageName {
        let legacy = Value.messageName
        if let name = cache.withLock({ $0[ObjectIdentifier(type)] }), name.legacy == legacy { return name }
        let isExplicit = form.withValue(.empty) { Value.messageName } == legacy
        let typeName = String(reflecting: type)
        let module = isExplicit ? [] : Array(typeName.prefix { $0 != "." }.utf8.prefix(MessageAlias.maxBytes))
        let name = MessageName(
            qualified: form.withValue(.qualified) { Value.messageName }, legacy: legacy,
            isExplicit: isExplicit, typeName: typeName,
            alias: legacy.utf8.count <= MessageAlias.maxBytes ? MessageAlias(name: legacy, module: module) : nil)
        cache.withLock { $0[ObjectIdentifier(type)] = name }
        return name
    }

    static func defaultName(of type: Any.Type) -> String {
        switch form.get() {
        case .legacy: String(describing: type)
        case .qualified: removingModules(from: String(reflecting: type))
        case .empty: ""
        }
    }

    /// Removes what differs between programs from a reflected name: modules, and the contexts of private types.
    private static func removingModules(from reflected: String) -> String {
        var rest = reflected[...]
        var result = ""
        var identifier = ""
        var isAtModule = true
        while let character = rest.popFirst() {
            if character == "(", rest.starts(with: "unknown context at ") || rest.starts(with: "extension in ") {
                // The parenthesis is followed by a period or a colon.
                rest = rest.drop { $0 != ")" }.dropFirst(2)
            } else if character == "." {
                if !isAtModule { result += identifier + "." }
                identifier = ""
                isAtModule = false
            } else if "<(, ".contains(character) || character == ">" {
                result += identifier + String(character)
                identifier = ""
                isAtModule = character != ">"
            } else {
                identifier.append(character)
            }
        }
        return result + identifier
    }

    static func lengthProblem(of name: String, limit: Int = maxBytes) -> String? {
        name.utf8.count <= limit ? nil : "the message name \(name) exceeds \(limit) bytes; set a shorter messageName"
    }

    func conflict(with other: MessageName, over name: String) -> String {
        "\(other.typeName) and \(typeName) both have the message name \(name); give one of them another messageName"
    }
}
