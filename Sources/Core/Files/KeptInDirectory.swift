/// A store whose files are in a directory of their own.
package protocol KeptInDirectory {
    /// The path of the directory.
    var path: String { get }
}
