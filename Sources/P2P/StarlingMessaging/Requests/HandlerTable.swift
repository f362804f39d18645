/// The request handlers, by their names in both versions of the wire format.
struct HandlerTable: Sendable {
    private var byName: [String: [RequestHandler]] = [:]
    private var byLegacyName: [String: [RequestHandler]] = [:]
    /// Why a handler can never be called; nil if all can.
    private(set) var problem: String?

    /// Adds a handler, or replaces that of the same type.
    mutating func add(_ handler: RequestHandler) {
        let name = handler.name
        let others = byName[name.qualified, default: []].filter { $0.name != name }
        byName[name.qualified] = others + [handler]
        byLegacyName[name.legacy] = byLegacyName[name.legacy, default: []].filter { $0.name != name } + [handler]
        let conflict = others.first.map { name.conflict(with: $0.name, over: name.qualified) }
        problem = problem ?? conflict ?? MessageName.lengthProblem(of: name.qualified)
    }

    /// The handlers with a request's name, or else its alias. More than one makes the request ambiguous.
    func matching(_ request: Envelope) -> [RequestHandler] {
        if let named = (request.isLegacy ? byLegacyName : byName)[request.name] { return named }
        guard let alias = request.alias, let handlers = byLegacyName[alias.name], handlers.count == 1 else { return [] }
        return handlers.filter { alias.matches($0.name, qualified: request.name) }
    }

    func legacyConflict(over name: String) -> String? {
        guard let handlers = byLegacyName[name], handlers.count > 1 else { return nil }
        return "for this peer's earlier release, " + handlers[1].name.conflict(with: handlers[0].name, over: name)
    }
}
