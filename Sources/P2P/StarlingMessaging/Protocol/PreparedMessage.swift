/// An encoded message whose receiver may run either version of the wire format.
package struct PreparedMessage: Sendable {
    let name: MessageName
    let value: EncodedValue
    private let checkPositional: @Sendable (EncodedValue) throws(MessageError) -> Void

    package init<Value: P2PMessage>(_ message: Value) throws(MessageError) {
        name = .of(Value.self)
        if let problem = MessageName.lengthProblem(of: name.qualified) { throw .coding(problem) }
        value = try EncodedValue(message)
        checkPositional = { (value) throws(MessageError) in try value.checkPositional(as: Value.self) }
    }

    /// - Throws: `coding` if a version 1 peer wouldn't receive the same message.
    func envelope(isLegacy: Bool) throws(MessageError) -> Envelope {
        guard isLegacy else { return Envelope(name: name.qualified, value: value, alias: name.alias) }
        if let problem = MessageName.lengthProblem(of: name.legacy, limit: MessageName.maxLegacyBytes) {
            throw .coding(problem)
        }
        try checkPositional(value)
        return Envelope(name: name.legacy, value: EncodedValue(values: value.values, shape: []))
    }
}
