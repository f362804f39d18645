/// Suggestions for misspelled names.
package enum Spelling {
    /// Returns the name that is closest to a word, or nil if none is close.
    package static func nearest(to word: String, among names: [String]) -> String? {
        // Ignore case and the choice of separator.
        func plain(_ text: String) -> [Character] { text.lowercased().map { ".-_".contains($0) ? "-" : $0 } }
        let best = names.sorted().map { (name: $0, distance: distance(plain($0), plain(word))) }
            .min { $0.distance < $1.distance }
        if let best, best.distance <= max(1, word.count / 4) { return best.name }
        // Two swapped letters count as two edits.
        return names.sorted().first {
            plain($0).sorted() == plain(word).sorted() && distance(plain($0), plain(word)) == 2
        }
    }

    /// Whether two words differ by at most one edit, or by one swap of two letters.
    package static func isTypo(_ word: String, of name: String) -> Bool {
        let edits: Int = distance(Array(word), Array(name))
        return edits <= 1 || edits == 2 && word.sorted() == name.sorted()
    }

    /// Returns the Levenshtein distance.
    private static func distance(_ first: [Character], _ second: [Character]) -> Int {
        var row = Array(0...second.count)
        for (index, character) in first.enumerated() {
            var diagonal = row[0]
            row[0] = index + 1
            for (column, other) in second.enumerated() {
                let changed = diagonal + (character == other ? 0 : 1)
                diagonal = row[column + 1]
                row[column + 1] = min(changed, diagonal + 1, row[column] + 1)
            }
        }
        return row[second.count]
    }
}
