/// Selects the files of a torrent by patterns.
///
/// A pattern is compared with a file's name, and with the paths of the file and of its directories, with and without
/// the torrent's name. As in a shell, `*`, `?` and `[a-z]` match within one path component.
extension Metainfo {
    static let maxPatterns: Int = 4096

    /// Returns the indices of the files that match any of the patterns, or of all files if there is none.
    ///
    /// - Throws: if a pattern matches no file.
    package func select(_ patterns: [String]) throws(MetainfoError) -> [Int] {
        let content = files.indices.filter { !files[$0].isPadding }
        guard !patterns.isEmpty else { return content }
        guard patterns.count <= Self.maxPatterns else {
            throw MetainfoError("\(patterns.count) file patterns were given; the limit is \(Self.maxPatterns)")
        }
        let paths = files.map { Glob.components(of: $0.path) }
        var selected = Bitfield()
        for pattern in patterns {
            let parts = Glob.components(of: pattern).filter { $0 != ["."] }
            let matches = content.filter { index in
                [paths[index][...], paths[index].dropFirst(), paths[index].suffix(1)].contains { path in
                    path.starts(with: parts) { $0 == $1 || Glob.matches($0[...], $1[...]) }
                }
            }
            guard !parts.isEmpty, !matches.isEmpty else {
                let example = quoted(content.first.map { files[$0].path } ?? name)
                throw MetainfoError("no file of the torrent matches \(quoted(pattern)); its paths look like \(example)")
            }
            for index in matches { selected[index] = true }
        }
        return content.filter { selected[$0] }
    }
}

private enum Glob {
    typealias Text = ArraySlice<Unicode.Scalar>

    static func components(of path: String) -> [[Unicode.Scalar]] {
        path.unicodeScalars.split(separator: "/").map { Array($0) }
    }

    /// It backtracks only to the last star, so the time is at most the product of the lengths.
    static func matches(_ name: Text, _ pattern: Text) -> Bool {
        var rest = (name: name, pattern: pattern)
        var retry: (name: Text, pattern: Text)?
        while let scalar = rest.name.first {
            if rest.pattern.first == "*" {
                rest.pattern.removeFirst()
                retry = rest
            } else if consume(scalar, from: &rest.pattern) {
                rest.name.removeFirst()
            } else {
                retry?.name.removeFirst()
                guard let retry else { return false }
                rest = retry
            }
        }
        return rest.pattern.allSatisfy { $0 == "*" }
    }

    /// Removes the pattern's first element, and returns whether it matches.
    private static func consume(_ scalar: Unicode.Scalar, from pattern: inout Text) -> Bool {
        guard let first = pattern.popFirst() else { return false }
        guard first == "[", let end = pattern.dropFirst().firstIndex(of: "]") else {
            return first == "?" || first == scalar
        }
        var members = pattern[..<end]
        pattern = pattern[(end + 1)...]
        let isNegated = members.first == "!" || members.first == "^"
        if isNegated { members.removeFirst() }
        while let low = members.popFirst() {
            var high = low
            if members.count >= 2, members.first == "-" {
                members.removeFirst()
                high = members.removeFirst()
            }
            if low <= scalar, scalar <= high { return !isNegated }
        }
        return isNegated
    }
}
