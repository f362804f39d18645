import StarlingAssets

/// The 2,048 words of one language in BIP-39.
struct WordList: Sendable {
    /// The directory of the embedded lists. Its NOTICE file has their origin and license.
    private static let directory: String = "WordLists/"

    static let all: [WordList] = EmbeddedFiles.paths.filter { $0.hasPrefix(directory) && $0.hasSuffix(".txt") }.map(
        WordList.init)

    private let indices: [Substring: Int]

    private init(path: String) {
        let text = String(decoding: EmbeddedFiles.content(of: path) ?? [], as: UTF8.self)
        indices = Dictionary(zip(text.split(separator: "\n"), 0...)) { first, _ in first }
    }

    /// Returns the 11 bits that a word encodes; nil if the list lacks it.
    func index(of word: Substring) -> Int? { indices[word] }
}
