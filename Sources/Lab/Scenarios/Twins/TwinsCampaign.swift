import Dispatch
import StarlingDevP2P
package import StarlingEngines
package import StarlingFuzzer
package import StarlingLab
import StarlingSansIO
import StarlingStorage
import Synchronization

/// Tests a round-based consensus with many Twins cases (`TwinsCase`).
///
/// Each case checks safety and liveness: no two honest validators finalize different blocks, and the chain grows once
/// message loss ends.
package struct TwinsCampaign: Sendable {
    /// A case that violates an invariant.
    package struct Failure: Hashable, Sendable, CustomStringConvertible {
        /// The violated invariant.
        package enum Kind: String, Hashable, Sendable {
            case safety = "conflicting finalized blocks"
            case liveness = "the chain stalls after message loss ends"
        }

        /// The number of the case, counted from 1.
        package let number: Int
        /// The violated invariant.
        package let kind: Kind
        /// The twins and message losses that caused the violation.
        package let twins: TwinsCase

        /// A one-sentence description.
        package var description: String { "case \(number): \(kind.rawValue); \(twins)" }
    }

    /// The number of validators.
    package let validators: Int
    /// The cases that run before random ones: all with at most one loss, and the most promising ones with two.
    package let systematic: [TwinsCase]
    private let cases: TwinsCases
    private let message: any RoundMessage.Type
    package let committee: Committee
    /// Called with the network of each case before it runs, so that tests can inject a bug.
    package var prepare: @Sendable (TrialNetwork) -> Void = { _ in }

    /// How long the first block may take while messages are lost, and how long the next ones may take afterwards.
    private static let faultyTime = Duration.seconds(30)
    private static let healedTime = Duration.seconds(120)
    private static let batch = 64

    /// - Throws: if the consensus's messages don't conform to `RoundMessage`.
    package init(_ consensus: any ConsensusPlugin.Type, validators: Int) throws(ScenarioError) {
        guard let message = Self.message(of: consensus) as? any RoundMessage.Type else {
            throw ScenarioError(
                "\(consensus.title) can't be tested with twins: its validators don't agree in rounds (RoundMessage)")
        }
        self.message = message
        self.validators = validators
        cases = TwinsCases(validators: validators, steps: message.steps)
        systematic = cases.systematic
        committee = Committee(EngineUnderTest(consensus), validators: validators)
    }

    private static func message<C: ConsensusDriver>(of consensus: C.Type) -> Any.Type { C.Message.self }

    /// Runs the systematic cases, then random ones, until one fails.
    ///
    /// - Parameters:
    ///   - count: the number of cases.
    ///   - seed: the seed of the random cases.
    ///   - progress: called periodically with the number of completed cases.
    /// - Returns: the first failure; nil if all cases pass.
    package func run(
        _ count: Int, seed: UInt64 = 1, progress: (Int) -> Void = { _ in }
    ) throws(ScenarioError) -> Failure? {
        var random = NodeRandom(seed: seed)
        var done = 0
        while done < count {
            let batch = (done..<min(count, done + Self.batch)).map { index in
                index < systematic.count ? systematic[index] : cases.random(&random)
            }
            let results = Mutex([Int: Failure.Kind]())
            DispatchQueue.concurrentPerform(iterations: batch.count) { index in
                let kind = judge(batch[index])
                results.withLock { $0[index] = kind }
            }
            if let (index, kind) = results.withLock({ $0 }).min(by: { $0.key < $1.key }) {
                return Failure(number: done + index + 1, kind: kind, twins: batch[index])
            }
            done += batch.count
            progress(done)
        }
        return nil
    }

    /// Creates and starts the network of a case; the caller must call `end` on it. Only direct consensus messages are
    /// delivered, so instances can't learn a decision from a relayed block.
    package func network(_ twins: TwinsCase) -> TrialNetwork {
        let network = TrialNetwork(committee, faulty: twins.doubled, doubled: twins.doubled)
        network.fate = { [message] sent, receiver in
            guard case .direct(let id) = sent.route else { return .lost }
            guard let decoded = try? message.init(id: id, payload: sent.bytes[...], version: 0), decoded.height == 1
            else { return .arrives }
            let isLost = twins.losses.contains {
                $0.round == decoded.round && $0.step == id && $0.loses(from: sent.sender.index, to: receiver.index)
            }
            return isLost ? .lost : .arrives
        }
        prepare(network)
        network.begin()
        return network
    }

    /// Runs one case.
    ///
    /// - Returns: the violated invariant; nil if the case passes.
    package func judge(_ twins: TwinsCase) -> Failure.Kind? {
        let network = network(twins)
        defer { network.end() }
        let honest = network.replicas.filter(\.isHonest).map(\.chain)
        network.run(for: Self.faultyTime) { honest.allSatisfy { $0.head.number > 0 } }
        guard Self.agree(honest) else { return .safety }
        network.fate = { _, _ in .arrives }
        network.reconnect()
        let before = honest.map(\.head.number).max() ?? 0
        let isAlive = network.run(for: Self.healedTime) { honest.allSatisfy { $0.head.number > before } }
        guard Self.agree(honest) else { return .safety }
        return isAlive ? nil : .liveness
    }

    /// Whether chains have the same blocks.
    package static func agree(_ chains: [ReplicaChain]) -> Bool {
        (0...(chains.map(\.head.number).max() ?? 0)).allSatisfy { number in
            Set(chains.compactMap { try? $0.store.canonicalHash(number) }).count <= 1
        }
    }
}
