/// An element of a coding path that isn't one of the type's own keys.
struct PathKey: CodingKey {
    static let superclass: PathKey = .init(stringValue: "super")

    private var name: String?
    private(set) var intValue: Int?

    var stringValue: String { name ?? "Index \(intValue ?? 0)" }

    init(stringValue: String) { name = stringValue }
    init(intValue: Int) { self.intValue = intValue }
}
