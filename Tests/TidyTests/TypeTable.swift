/// The types of some source files.
struct TypeTable: Sendable {
    /// By module, then by name with the types around it.
    private var access: [String: [String: Declaration.Access]] = [:]
    private var highest: [String: Declaration.Access] = [:]
    private var protocols: Set<String> = []
    /// The names that each protocol requires.
    private var requirements: [String: Set<String>] = [:]
    /// All words in the headers of a type and its extensions, or of a protocol: its protocols are among them.
    private var words: [String: Set<String>] = [:]

    init(_ files: [SourceFile]) {
        for file in files {
            for declaration in file.declarations {
                if let owner = declaration.owner, file.declarations[owner].kind == "protocol" {
                    requirements[file.type(of: declaration) ?? "", default: []].insert(declaration.name)
                }
                guard declaration.isType || declaration.kind == "typealias" else { continue }
                let name = (file.type(of: declaration).map { "\($0)." } ?? "") + declaration.name
                if declaration.isType { words[name, default: []].formUnion(file.header(of: declaration)) }
                guard declaration.kind != "extension" else { continue }
                if declaration.kind == "protocol" { protocols.insert(name) }
                access[file.module, default: [:]][name] = max(declaration.access, access[file.module]?[name] ?? .own)
                highest[name] = max(declaration.access, highest[name] ?? .own)
            }
        }
    }

    /// Whether all types around a declaration are public.
    func isVisible(_ declaration: Declaration, in file: SourceFile) -> Bool {
        var type = ""
        for part in file.type(of: declaration)?.split(separator: ".") ?? [] {
            type += type.isEmpty ? String(part) : ".\(part)"
            // Types of nobody here are the standard library's.
            guard access[file.module]?[type] ?? highest[type] ?? .public == .public else { return false }
        }
        return true
    }

    /// Whether a protocol of the type requires the name.
    func requires(_ name: String, of type: String) -> Bool {
        var (open, seen) = ([type], Set<String>())
        while let next = open.popLast() {
            guard seen.insert(next).inserted else { continue }
            if requirements[next]?.contains(name) == true { return true }
            open += protocols(of: next)
        }
        return false
    }

    /// The protocols of these files that a type conforms to by its own words.
    private func protocols(of type: String) -> [String] {
        (words[type] ?? []).filter { protocols.contains($0) && $0 != type }.sorted()
    }
}

extension SourceFile {
    /// The type that has the declaration, with those around it; nil if none has.
    func type(of declaration: Declaration) -> String? {
        guard let owner = declaration.owner else { return nil }
        let type = declarations[owner]
        return self.type(of: type).map { "\($0).\(type.name)" } ?? type.name
    }

    /// The words from a type's first line to the brace that opens it.
    fileprivate func header(of type: Declaration) -> [String] {
        let end = (type.first...max(type.first, type.last)).first {
            last($0) == UInt8(ascii: "{") || last($0) == UInt8(ascii: "}")
        }
        return (type.first...(end ?? type.first)).flatMap { line in
            self[line].utf8.split { !SourceFile.isWord($0) }.map { String(Substring($0)) }
        }
    }
}
