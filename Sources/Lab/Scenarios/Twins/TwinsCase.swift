import StarlingSansIO

/// A test case for the consensus on one block: some validators run as twins, and some messages are lost.
///
/// Twins are two instances with one key. Together they act as a Byzantine validator: it makes two proposals, votes for
/// both, and forgets its locks. No attack therefore needs code of its own (Bano and others, *Twins: BFT Systems Made
/// Robust*, 2020).
package struct TwinsCase: Hashable, Sendable {
    /// The loss of the messages of one step in one round.
    package struct Loss: Hashable, Sendable {
        /// How `instances` determines which messages are lost.
        package enum Kind: Hashable, Sendable {
            /// Only `instances` receive the messages.
            case heardOnlyBy
            /// The messages don't pass between `instances` and the others, in either direction.
            case split
        }

        /// The round.
        package let round: UInt64
        /// The id of the messages.
        package let step: UInt8
        /// How `instances` determines which messages are lost.
        package let kind: Kind
        /// A bit set of instance indices.
        package let instances: UInt32

        func loses(from sender: Int, to receiver: Int) -> Bool {
            let (from, to) = (instances >> UInt32(sender) & 1, instances >> UInt32(receiver) & 1)
            return kind == .split ? from != to : to == 0
        }
    }

    /// The validators that have twins, as indices in address order. The twins' instance indices follow those of all
    /// validators.
    package let doubled: [Int]
    /// The lost messages.
    package let losses: [Loss]
}

extension TwinsCase: CustomStringConvertible {
    /// A readable description of the twins and the losses.
    package var description: String {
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

    /// The choices of validators with twins. Each has the maximum tolerated number, adjacent in proposer order, so that
    /// every round has a faulty proposer in some case.
    private let doubled: [[Int]]
    private let single: [TwinsCase.Loss]
    /// The losses in which exactly one instance receives the messages, or exactly one misses them.
    private let lonely: [TwinsCase.Loss]
    /// Pairs of `lonely` losses in successive steps. A round's last steps come first, because they decide the block.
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
