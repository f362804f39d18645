import SansIO

/// A way in which the agreement on a block can go wrong: some validators run twice, and some messages are lost.
///
/// Two instances with one key are how a faulty validator behaves in the worst case: it makes two proposals, votes for both,
/// and forgets what it has promised. So nothing has to be written for each attack (Bano and others, *Twins: BFT Systems Made
/// Robust*, 2020).
public struct TwinsCase: Hashable, Sendable {
    /// The loss of the messages of one step in one round.
    public struct Loss: Hashable, Sendable {
        /// Who misses the messages.
        public enum Kind: Hashable, Sendable {
            /// All other instances.
            case heardOnlyBy
            /// The instances on each side miss those of the other side.
            case split
        }

        /// The round.
        public let round: UInt64
        /// The id of the messages.
        public let step: UInt8
        /// Who misses the messages.
        public let kind: Kind
        /// A set of instances: a bit for each.
        public let instances: UInt32

        func loses(from sender: Int, to receiver: Int) -> Bool {
            let (from, to) = (instances >> UInt32(sender) & 1, instances >> UInt32(receiver) & 1)
            return kind == .split ? from != to : to == 0
        }
    }

    /// The validators that run twice, as indices in the order of their addresses. Their second instances come after the
    /// first ones of all validators.
    public let doubled: [Int]
    /// The lost messages.
    public let losses: [Loss]
}

extension TwinsCase: CustomStringConvertible {
    /// What happens, for people.
    public var description: String {
        func list(_ loss: Loss) -> String {
            (0..<32).filter { loss.instances >> UInt32($0) & 1 == 1 }.map(String.init).joined(separator: ",")
        }
        let losses = losses.map { loss in
            "in round \(loss.round) messages 0x\(String(loss.step, radix: 16)) "
                + (loss.kind == .split
                    ? "don't pass between {\(list(loss))} and the others" : "only reach {\(list(loss))}")
        }
        return "validators \(doubled.map(String.init).joined(separator: ", ")) run as twins; "
            + (losses.isEmpty ? "nothing is lost" : losses.joined(separator: "; "))
    }
}

/// The cases for a number of validators.
struct TwinsCases: Sendable {
    /// First the cases with no loss or one, for all sets of instances; then those with two losses in successive steps, for
    /// single instances. There are 3,844 for 4 validators, 56,455 for 7.
    var systematic: [TwinsCase] {
        let losses = [[]] + single.map { [$0] }
        return doubled.flatMap { doubled in losses.map { TwinsCase(doubled: doubled, losses: $0) } }
            + pairs.flatMap { pair in doubled.map { TwinsCase(doubled: $0, losses: pair) } }
    }

    /// As many validators run twice as may be faulty: neighbours in the order in which they propose, so that each is the
    /// proposer of each round in some case.
    private let doubled: [[Int]]
    private let single: [TwinsCase.Loss]
    /// The losses at which one instance alone hears something, or one alone doesn't.
    private let lonely: [TwinsCase.Loss]
    /// Two of these in successive steps, the last steps of a round first: they decide.
    private let pairs: [[TwinsCase.Loss]]

    /// - Parameters:
    ///   - steps: the ids of the messages of a round.
    ///   - rounds: the number of rounds in which messages are lost.
    init(validators: Int, steps: [UInt8], rounds: UInt64 = 2) {
        let faulty = (validators - 1) / 3
        let instances = validators + faulty
        doubled = faulty == 0 ? [[]] : (0..<validators).map { first in (0..<faulty).map { (first + $0) % validators } }
        let all = (0..<rounds).flatMap { round in
            steps.flatMap { step in
                // Neither the empty set nor that of all instances.
                (1..<(UInt32(1) << UInt32(instances) - 1)).map { set in
                    TwinsCase.Loss(round: round, step: step, kind: .heardOnlyBy, instances: set)
                }
            }
        }
        // A split and its mirror image are the same.
        single =
            all
            + all.filter { $0.instances & 1 == 1 }.map { loss in
                TwinsCase.Loss(round: loss.round, step: loss.step, kind: .split, instances: loss.instances)
            }
        let lonely = all.filter { [1, instances - 1].contains($0.instances.nonzeroBitCount) }
        self.lonely = lonely
        var pairs: [[TwinsCase.Loss]] = []
        for round in 0..<rounds {
            let losses: [TwinsCase.Loss] = lonely.filter { $0.round == round }
            for (step, next) in zip(steps, steps.dropFirst()).reversed() {
                for first in losses where first.step == step {
                    for second in losses where second.step == next { pairs.append([first, second]) }
                }
            }
        }
        self.pairs = pairs
    }

    /// A random case with two to six losses.
    func random(_ random: inout NodeRandom) -> TwinsCase {
        func pick<Element>(_ list: [Element]) -> Element { list[Int(random.next() % UInt64(list.count))] }
        let losses = (0..<(2 + random.next() % 5)).map { _ in random.next() % 4 == 0 ? pick(single) : pick(lonely) }
        return TwinsCase(doubled: pick(doubled), losses: losses)
    }
}
