/// The request handlers, by the wire names of their types.
struct HandlerTable: Sendable {
    private var byName: [String: RequestHandler] = [:]
    /// Why a handler can never be called; nil if all can. A node refuses to start with a problem.
    private(set) var problem: String?

    /// Adds a handler, or replaces that of the same type.
    mutating func add(_ handler: RequestHandler) {
        let name = handler.name
        let other = byName.updateValue(handler, forKey: name.text)?.name
        let conflict = other.flatMap { $0 == name ? nil : name.conflict(with: $0) }
        problem = problem ?? conflict ?? name.lengthProblem
    }

    subscript(name: String) -> RequestHandler? { byName[name] }
}
