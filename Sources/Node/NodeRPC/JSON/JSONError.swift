/// Why a text isn't read as JSON.
package enum JSONError: Error, Hashable, Sendable, CustomStringConvertible {
    /// It isn't JSON; the offset of the error in bytes.
    case invalid(at: Int)
    /// Arrays and objects are nested deeper than `JSONReader.maxDepth`.
    case tooDeep
    /// It has more than `JSONReader.maxValues` values.
    case tooManyValues

    package var description: String {
        switch self {
        case .invalid(let offset): "invalid JSON at byte \(offset)"
        case .tooDeep: "its arrays and objects are nested too deeply"
        case .tooManyValues: "it has too many values"
        }
    }
}
