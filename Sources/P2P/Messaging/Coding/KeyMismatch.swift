import StarlingPrimitives

/// A key that only the sender's type has, and one that only the receiver's has. This may indicate a renamed property.
package struct KeyMismatch: Hashable, Sendable, CustomStringConvertible {
    let unknown: String
    let missing: String

    package var description: String {
        "has the unknown key '\(String(decoding: unknown.utf8.prefix(64), as: UTF8.self).visible)' and lacks '\(missing)'"
    }
}
