/// The highest sequence number seen for each node list.
///
/// It persists across restarts. Otherwise an attacker who controls a name server could replay an old version of a list
/// whose nodes have since been compromised.
package struct ListSequences: Hashable, Sendable {
    /// The maximum number of lists.
    static let maxCount = 64

    private var numbers: [NodeListURL: UInt64] = [:]

    /// Creates an empty set of sequence numbers.
    package init() {}

    /// Combines the sequence numbers of the lists in use with those of `earlier`, which are kept only up to `maxCount`.
    init(of lists: [(url: NodeListURL, sequence: UInt64)], after earlier: ListSequences) {
        for (url, sequence) in lists.prefix(Self.maxCount) { numbers[url] = sequence }
        for (url, sequence) in earlier.sorted where numbers.count < Self.maxCount && numbers[url] == nil {
            numbers[url] = sequence
        }
    }

    /// Parses the output of `text`, skipping malformed lines.
    package init(text: some StringProtocol) {
        for line in text.split(separator: "\n").prefix(Self.maxCount) {
            let parts = line.split(separator: " ")
            guard parts.count == 2, let url = try? NodeListURL(parts[0]), let sequence = UInt64(parts[1]) else {
                continue
            }
            numbers[url] = sequence
        }
    }

    /// A line for each list, with its URL and the number.
    package var text: String { sorted.map { "\($0.url) \($0.sequence)\n" }.joined() }

    /// The number of a list; nil if it was never seen.
    subscript(_ url: NodeListURL) -> UInt64? { numbers[url] }

    private var sorted: [(url: NodeListURL, sequence: UInt64)] {
        numbers.map { (url: $0, sequence: $1, text: $0.description) }.sorted { $0.text < $1.text }.map {
            ($0.url, $0.sequence)
        }
    }
}
