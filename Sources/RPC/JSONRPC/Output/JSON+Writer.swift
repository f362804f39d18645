extension JSON {
    /// Parses the value that `body` writes, for a caller that embeds it in a tree or changes it.
    ///
    /// A method that only returns the value should use ``JSONWriter/text(capacity:_:)``, which is several times faster.
    package static func written(_ body: (inout JSONWriter) -> Void) -> JSON {
        do throws(JSONError) {
            return try JSONReader.read(JSONWriter.text(body), options: JSONReader.Options(maxValues: .max))
        } catch {
            preconditionFailure("unbalanced calls of JSONWriter: \(error)")
        }
    }
}
