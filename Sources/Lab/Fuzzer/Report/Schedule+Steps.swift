extension Schedule {
    /// The schedule as sentences, in chronological order.
    var steps: [String] {
        let weights = Committee.weights(of: validators, isWeighted: true).map(String.init).joined(separator: ", ")
        var setup =
            "The validators are \(Instances(first: validators).words)"
            + (isWeighted ? ", with the weights \(weights)." : ".")
        if !faulty.isEmpty {
            setup += " \(faulty.words) \(faulty.count == 1 ? "is" : "are") faulty"
            setup +=
                hasTwins ? ", and \(faulty.count == 1 ? "runs" : "run") as twins: also as \(faulty.twins.words)." : "."
        }
        let sorted = faults.filter { $0.time.lowerBound < healing }.sorted { $0.time.lowerBound < $1.time.lowerBound }
        let silence = "the faulty validators are silent, unless the rules need them"
        let end =
            "From \(Words.time(healing)) on, the network is healthy" + (faulty.isEmpty ? "." : ", and \(silence).")
        return [setup] + sorted.map(sentence) + (faults.isEmpty && faulty.isEmpty ? [] : [end])
    }

    private func sentence(for fault: Fault) -> String {
        let (start, end) = (fault.time.lowerBound, min(fault.time.upperBound, healing))
        let when =
            end - start <= Wave.length ? "At \(Words.time(start))" : "From \(Words.time(start)) to \(Words.time(end))"
        let nodes = fault.to.intersection(instances)
        let whom = nodes == instances ? "all" : nodes.words
        let what =
            switch fault.subject {
            case .all: "messages and blocks"
            case .messages: "messages"
            case .blocks, .kind("block"): "blocks"
            case .kind(let kind): "\"\(kind)\" messages"
            }
        let source = fault.from.map { $0.contains(instances) ? "" : " of \($0.intersection(instances).words)" }
        let traffic = source.map { "\(what)\($0) to \(whom)" } ?? "\(what) between \(whom) on one side and the others"
        let clause =
            switch fault.action {
            case .lose: "\(traffic) are lost"
            case .hold: "\(traffic) are held back"
            case .replay: "\(traffic) are delivered, and replayed at the end"
            case .forge: "the faulty validators send forged copies of \(traffic)"
            case .crash: "\(whom) \(nodes.count == 1 ? "is" : "are") stopped"
            case .power: "\(whom) \(nodes.count == 1 ? "has" : "have") no power"
            case .wipe: "the disk of \(whom) is wiped"
            case .skew(let offset):
                "the clock of \(whom) is \(Words.time(abs(offset))) \(offset < 0 ? "behind" : "ahead")"
            case .slowJobs: "background jobs of \(whom) are suspended"
            case .slowChain: "chain requests of \(whom) are delayed"
            }
        return "\(when) \(clause)."
    }
}
