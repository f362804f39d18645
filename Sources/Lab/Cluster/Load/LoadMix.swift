/// The kinds of transactions in a load, and their weights.
package struct LoadMix: Sendable, Equatable {
    enum Kind: String, CaseIterable {
        case transfer, contract, token, blob
    }

    /// One cycle of the mix: each kind appears as often as its weight, evenly interleaved.
    let turns: [Kind]

    package static let transfers = LoadMix(turns: [.transfer])

    /// `turns` split into non-blob and blob transactions, which need different senders.
    ///
    /// go-ethereum's pools accept only one of the two kinds from an account at a time.
    var groups: [[Kind]] { [turns.filter { $0 != .blob }, turns.filter { $0 == .blob }].filter { !$0.isEmpty } }
}

extension LoadMix {
    /// Parses a mix such as `transfer,contract` or `transfer=9,contract=1`.
    package init(_ text: String) throws(ClusterError) {
        var places: [(place: Double, kind: Kind)] = []
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            let words = part.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let kind = Kind(rawValue: String(words[0])) else {
                let known = Kind.allCases.map(\.rawValue).joined(separator: ", ")
                throw .options("'\(words[0])' is not a transaction kind; use \(known)")
            }
            guard !places.contains(where: { $0.kind == kind }) else {
                throw .options("\(kind) appears more than once in the mix")
            }
            guard let weight = words.count == 1 ? 1 : Int(words[1]), (1...1_000).contains(weight) else {
                throw .options("the weight of \(kind) must be 1 to 1000")
            }
            places += (0..<weight).map { ((Double($0) + 0.5) / Double(weight), kind) }
        }
        turns = places.sorted { $0.place < $1.place }.map(\.kind)
    }
}
