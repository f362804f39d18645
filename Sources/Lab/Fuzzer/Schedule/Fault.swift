/// One entry of a schedule: an action, the nodes or messages that it affects, and its time range.
struct Fault: Hashable, Sendable {
    /// The kind of a fault. Node faults have the same names as in scenario files and clusters.
    enum Action: Hashable, Sendable {
        /// Messages never arrive.
        case lose
        /// Messages arrive when the fault ends.
        case hold
        /// Messages arrive, and again when the fault ends.
        case replay
        /// A faulty validator sends mutated copies of messages.
        case forge(ForgeryOptions)
        /// Nodes are down, and keep all their writes.
        case crash
        /// Nodes are down, and lose what they haven't written durably.
        case power
        /// Faulty validators are down, and lose their disks.
        case wipe
        /// Clocks are ahead by this many milliseconds.
        case skew(Int)
        /// The engines' jobs complete when the fault ends, in reverse order.
        case slowJobs
        /// The nodes' chains process nothing until the fault ends.
        case slowChain

        var affectsMessages: Bool {
            switch self {
            case .lose, .hold, .replay, .forge: true
            case .crash, .power, .wipe, .skew, .slowJobs, .slowChain: false
            }
        }
    }

    /// The keys that re-sign a forged message.
    enum Signer: String, CaseIterable, Sendable {
        case nobody
        /// The faulty validator signs the message, and embedded signatures stay intact.
        case faulty
        /// The faulty validator signs the message and replaces every embedded signature.
        case faultyThroughout = "throughout"
        /// The faulty validator signs the message, and non-validators replace the embedded signatures.
        case faultyQuotingStrangers = "quoting"
        case strangers

        func words(_ faulty: String) -> String {
            switch self {
            case .nobody: "not re-signed"
            case .faulty: "signed by \(faulty)"
            case .faultyThroughout: "each signature by \(faulty)"
            case .faultyQuotingStrangers: "signed by \(faulty), quoting non-validators"
            case .strangers: "signed by non-validators"
            }
        }
    }

    struct ForgeryOptions: Hashable, Sendable {
        var signer: Signer
        /// The number of fields to mutate.
        var mutations: Int
        /// Seeds the mutations. Its two lowest bits are `isLate` and `hasOtherBlock`.
        var seed: UInt32

        /// Whether the forgery comes after the original.
        var isLate: Bool { seed & 1 != 0 }
        var hasOtherBlock: Bool { seed & 2 != 0 }

        /// The faulty validator repeats another validator's message as its own.
        static let echo = ForgeryOptions(signer: .faultyThroughout, mutations: 0, seed: 1)
        static let otherBlock = ForgeryOptions(signer: .faulty, mutations: 0, seed: 2)
    }

    /// The messages that a fault affects.
    enum Subject: Hashable, Sendable {
        case all
        /// The engines' messages.
        case messages
        /// The blocks that nodes relay.
        case blocks
        case kind(String)
    }

    var action: Action
    var subject = Subject.all
    /// The senders. Nil for a partition, which affects traffic in both directions between `to` and all other instances.
    var from: Instances? = .all
    /// The receivers of a message fault, or the nodes that a node fault affects.
    var to: Instances
    /// The time range, in milliseconds since the genesis. A message fault affects the messages sent in it. Every fault
    /// ends at `Schedule.healing` at the latest.
    var time: Range<Int>

    /// The end of a fault that lasts until the network heals.
    static let never = 1_000_000

    /// Whether the fault applies to a message sent at this time, regardless of the receiver.
    func affects(_ message: Transmission, at now: Int) -> Bool {
        guard time.contains(now), from?.contains(message.sender.member) ?? true else { return false }
        return switch subject {
        case .all: true
        case .messages: !message.isBlock
        case .blocks: message.isBlock
        case .kind(let kind): message.kind == kind
        }
    }

    func separates(_ sender: Instances, from receiver: Instances) -> Bool {
        from == nil ? to.contains(sender) != to.contains(receiver) : to.contains(receiver)
    }
}

// The syntax of `--repeat`: `lose prepare all>B,C 1010-1020`, `hold all A,C| 1000-`, `power B 1030-1100`.
extension Fault: LosslessStringConvertible {
    private static let plain: [Action] = [.lose, .hold, .replay, .crash, .power, .wipe, .slowJobs, .slowChain]

    var description: String {
        let verb =
            switch action {
            case .forge(let options): "forge:\(options.signer.rawValue):\(options.mutations):\(options.seed)"
            case .skew(let offset): "skew:\(offset)"
            case .lose, .hold, .replay, .crash, .power, .wipe, .slowJobs, .slowChain: "\(action)"
            }
        let what = if case .kind(let kind) = subject { kind } else { "\(subject)" }
        let whom = action.affectsMessages ? what + " " + (from.map { "\($0)>\(to)" } ?? "\(to)|") : "\(to)"
        return "\(verb) \(whom) \(time.lowerBound)-\(time.upperBound >= Self.never ? "" : "\(time.upperBound)")"
    }

    init?(_ text: String) {
        let words = text.split(separator: " ").map(String.init)
        guard let action = words.first.flatMap(Self.action), words.count == (action.affectsMessages ? 4 : 3) else {
            return nil
        }
        let times = words[words.count - 1].split(separator: "-", omittingEmptySubsequences: false)
        let sides = words[words.count - 2].split(separator: ">").map { Instances(String($0.prefix { $0 != "|" })) }
        guard times.count == 2, let start = Int(times[0]), let end = times[1].isEmpty ? Self.never : Int(times[1]),
            start < end, end <= Self.never, let to = sides.last ?? nil, sides.count <= 2, let first = sides[0]
        else { return nil }
        self.init(action: action, to: to, time: start..<end)
        guard action.affectsMessages else { return }
        from = sides.count == 2 ? first : nil
        subject = [Subject.all, .messages, .blocks].first { "\($0)" == words[1] } ?? .kind(words[1])
    }

    private static func action(_ word: String) -> Action? {
        let parts = word.split(separator: ":").map(String.init)
        if parts.count == 2, parts[0] == "skew", let offset = Int32(parts[1]) {
            return .skew(Int(offset))
        }
        if parts.count == 4, parts[0] == "forge", let signer = Signer(rawValue: parts[1]), let count = UInt8(parts[2]),
            let seed = UInt32(parts[3])
        {
            return .forge(ForgeryOptions(signer: signer, mutations: Int(count), seed: seed))
        }
        return plain.first { "\($0)" == word }
    }
}
