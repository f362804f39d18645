// The compiler specializes the standard library's sort at every call site, which takes about a quarter of a second each. In this
// package's files that import Primitives, these overloads take precedence and share one compiled sort. The order is the same.
//
// They make an indirect call per comparison. To sort many small values on a hot path, use the standard in-place `sort()`.
extension Sequence {
    /// Returns the elements, sorted by the given predicate.
    @inlinable
    package func sorted(by areInIncreasingOrder: (Element, Element) -> Bool) -> [Element] {
        let elements: [Element] = Array(self)
        guard elements.count > 1 else { return elements }
        return elements.elements(
            at: sortedIndices(count: elements.count) { areInIncreasingOrder(elements[$0], elements[$1]) })
    }
}

extension Sequence where Element: Comparable {
    /// Returns the elements in ascending order.
    @inlinable
    package func sorted() -> [Element] { sorted { $0 < $1 } }
}

extension Array {
    @inlinable @inline(never)
    func elements(at indices: [Int]) -> [Element] {
        Array(unsafeUninitializedCapacity: indices.count) { buffer, count in
            for index in indices {
                buffer.initializeElement(at: count, to: self[index])
                count += 1
            }
        }
    }
}

@usableFromInline @inline(never)
func sortedIndices(count: Int, by areInIncreasingOrder: (Int, Int) -> Bool) -> [Int] {
    var indices: [Int] = Array(0..<count)
    indices.sort(by: areInIncreasingOrder)
    return indices
}
