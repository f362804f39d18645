/// A set with a deterministic order, so that random sampling is reproducible.
///
/// - Complexity: O(1) unless noted.
struct IndexedSet<Element: Hashable & Sendable>: Sendable {
    private var elements: [Element] = []
    private var indices: [Element: Int] = [:]

    var count: Int { elements.count }
    var isEmpty: Bool { elements.isEmpty }

    func contains(_ element: Element) -> Bool { indices[element] != nil }

    mutating func insert(_ element: Element) {
        guard indices[element] == nil else { return }
        indices[element] = elements.count
        elements.append(element)
    }

    /// Moves the last element to the index of the removed one.
    mutating func remove(_ element: Element) {
        guard let index = indices.removeValue(forKey: element) else { return }
        let last = elements.removeLast()
        if index < elements.count {
            elements[index] = last
            indices[last] = index
        }
    }

    /// - Complexity: O(n).
    func first(where matches: (Element) -> Bool) -> Element? { elements.first(where: matches) }

    func randomElement(using random: inout some RandomNumberGenerator) -> Element? {
        elements.randomElement(using: &random)
    }
}
