/// How large a type is with all its extensions in its module; nested types count for themselves.
struct TypeSize: Sendable {
    let module, name: String
    var lines = 0
    var functions = 0

    static func all(in files: [SourceFile]) -> [TypeSize] {
        var sizes: [String: TypeSize] = [:]
        for file in files {
            let declarations = file.declarations
            for type in declarations where type.isType {
                let name = (file.type(of: type).map { "\($0)." } ?? "") + type.name
                // What is nested is taken off its owner, which comes first.
                sizes["\(file.module).\(name)", default: TypeSize(module: file.module, name: name)].lines +=
                    type.lineCount
                if let owner = file.type(of: type) { sizes["\(file.module).\(owner)"]?.lines -= type.lineCount }
            }
            for function in declarations where function.isFunction {
                guard let owner = file.type(of: function) else { continue }
                sizes["\(file.module).\(owner)"]?.functions += 1
            }
        }
        return sizes.values.sorted { ($0.lines, $0.name) > ($1.lines, $1.name) }
    }
}
