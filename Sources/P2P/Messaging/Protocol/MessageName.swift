import Synchronization

/// The wire name of a message type.
package struct MessageName: Hashable, Sendable {
    static let maxBytes: Int = 255

    /// The type's `messageName`, such as `Get.Request`.
    package let text: String
    /// Whether `text` is derived from the type's Swift name, so that another type may have it by accident.
    let isDefault: Bool
    /// The Swift name with its module, which is unique within the program.
    let typeName: String

    /// Reflection is too slow to repeat for each message.
    private static let defaults: Mutex<[ObjectIdentifier: MessageName]> = Mutex([:])

    package static func of<Value: P2PMessage>(_ type: Value.Type) -> MessageName {
        let text = Value.messageName
        let name = defaultName(of: type)
        return text == name.text ? name : MessageName(text: text, isDefault: false, typeName: name.typeName)
    }

    static func defaultName(of type: Any.Type) -> MessageName {
        if let name = defaults.withLock({ $0[ObjectIdentifier(type)] }) { return name }
        let typeName = String(reflecting: type)
        let name = MessageName(text: removingModules(from: typeName), isDefault: true, typeName: typeName)
        defaults.withLock { $0[ObjectIdentifier(type)] = name }
        return name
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

    var lengthProblem: String? {
        guard text.utf8.count > Self.maxBytes else { return nil }
        return "the message name \(text) exceeds \(Self.maxBytes) bytes; set a shorter messageName"
    }

    func conflict(with other: MessageName) -> String {
        "\(other.typeName) and \(typeName) both have the message name \(text); give one of them another messageName"
    }
}
