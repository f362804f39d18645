/// Why a file of blocks can't be read or written: one sentence for the user.
package struct BlockFileError: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
