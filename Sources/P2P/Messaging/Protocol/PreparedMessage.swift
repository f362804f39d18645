/// An encoded message with its type's name.
package struct PreparedMessage: Sendable {
    let name: MessageName
    let value: EncodedValue

    package init<Value: P2PMessage>(_ message: Value) throws(MessageError) {
        name = .of(Value.self)
        if let problem = name.lengthProblem { throw .coding(problem) }
        value = try EncodedValue(message)
    }

    var envelope: Envelope { Envelope(name: name.text, value: value) }
}
