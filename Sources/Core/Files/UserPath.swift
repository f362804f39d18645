import StarlingLibC

/// Resolves a user's path to the file that `open(2)` would find.
///
/// Foundation's URL standardization is lexical: it drops a leading `..`, and ignores that `link/..` is the parent of the link's target.
package struct UserPath: Hashable, Sendable {
    private var components: [String] = []

    /// A symbolic link keeps its name unless `..` follows it. The file needn't exist.
    package init(_ path: String) {
        let path = Self.expandingTilde(path)
        // If the working directory has been deleted, or its name isn't UTF-8, fall back to `/proc/self/cwd`.
        if path.utf8.first != Self.slash { components = Self.split(Self.real(".") ?? "/proc/self/cwd") }
        for component in Self.split(path) where component != "." {
            components.append(component)
            if component == "..", let real = Self.real(absolute) { components = Self.split(real) }
        }
    }

    /// The absolute path, without a trailing slash.
    package var absolute: String { "/" + components.joined(separator: "/") }

    /// The absolute path of the parent directory.
    package var directory: String { "/" + components.dropLast().joined(separator: "/") }

    /// The last component; empty for the root directory.
    package var name: String { components.last ?? "" }

    /// The absolute path without symbolic links; `absolute` if the file doesn't exist.
    package var resolvingLinks: String { Self.real(absolute) ?? absolute }

    /// Expands a leading `~` or `~user`, and removes redundant slashes. A relative path stays relative.
    package static func expandingTilde(_ path: String) -> String {
        var components = split(path)
        if path.hasPrefix("~"), let home = home(of: String(components[0].dropFirst())) { components[0] = home }
        return (path.utf8.first == slash ? "/" : "") + components.joined(separator: "/")
    }

    private static let slash: UInt8 = UInt8(ascii: "/")

    /// Splits bytes, because a slash and a combining mark after it are one `Character`.
    private static func split(_ path: String) -> [String] {
        path.utf8.split(separator: slash).map { String(decoding: $0, as: UTF8.self) }
    }

    private static func real(_ path: String) -> String? {
        guard let real = realpath(path, nil) else { return nil }
        defer { free(real) }
        return String(validatingCString: real)
    }

    /// - Parameter user: empty for the current user.
    private static func home(of user: String) -> String? {
        withUnsafeTemporaryAllocation(of: CChar.self, capacity: 16_384) { buffer in
            guard let start = buffer.baseAddress else { return nil }
            var entry = passwd()
            var found: UnsafeMutablePointer<passwd>?
            _ =
                user.isEmpty
                ? getpwuid_r(geteuid(), &entry, start, buffer.count, &found)
                : getpwnam_r(user, &entry, start, buffer.count, &found)
            if found != nil { return String(validatingCString: entry.pw_dir) }
            return user.isEmpty ? getenv("HOME").flatMap { String(validatingCString: $0) } : nil
        }
    }
}
