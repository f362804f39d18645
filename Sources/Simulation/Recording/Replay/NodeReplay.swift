package import Consensus
import DevP2P
package import EthCrypto
import EthNode
package import NodeCore
import NodeNIO
import Primitives
import SansIO
import StarlingContent

/// Runs a recorded node again, on one thread, without sockets, clock and database.
///
///     while let step = try replay.next() { let effects = try replay.run(step) }
package struct NodeReplay {
    package private(set) var steps: StepReader
    /// The number of effects that were equal to the record's.
    package private(set) var effectCount = 0
    private let configuration: NodeConfiguration
    private var hosts: [any HostConfiguration] = []
    private let store = ReplayedStore()
    private let scratch = FieldWriter()
    private var core: NodeCore?
    private var digest = Digest()

    /// - Parameters:
    ///   - key: the node's.
    ///   - consensus: made of the header's genesis and the signer's key; nil for a node without a chain.
    ///   - own: the other hosts of this program, as they are before a start.
    package init(_ steps: StepReader, key: PrivateKey, consensus: (any ConsensusDriver)?, own: [any HostConfiguration])
        throws(RecordError)
    {
        self.steps = steps
        guard let configuration = try? NodeConfiguration(recorded: steps.header.configuration, key: key) else {
            throw steps.entries.damage
        }
        self.configuration = configuration
        for host in steps.header.hosts {
            switch host {
            case .chain(let chain):
                guard let consensus else { throw .lacking("a consensus") }
                hosts.append(chain.configuration(consensus) { [store] in store.isLate })
            case .sidecar(let name, let count):
                let descriptor = CapabilityDescriptor(name: name, messageCount: count, limits: .standard)
                hosts.append(CapabilityConfiguration(Relay<RawMessage>(descriptor)))
            case .content(let hosted): hosts.append(SocketHostConfiguration(hosted, files: store))
            case .own(let names):
                guard let host = own.first(where: { $0.capabilities == names }) else {
                    throw .lacking("the capability " + names.map(\.description).joined(separator: ", "))
                }
                hosts.append(host)
            }
        }
    }

    /// A digest of all effects of the replay so far.
    package var trace: UInt64 { digest.value }

    /// The next step, which must be run before the one after it is read; nil at the end of the record.
    package mutating func next() throws(RecordError) -> RecordedStep? { try steps.next() }

    /// Runs a step, and compares it with the record if that has its end.
    ///
    /// - Throws: `differs`; `notOpened`.
    package mutating func run(_ step: RecordedStep) throws(RecordError) -> [KernelEffect] {
        store.begin(step.answers)
        var (effects, deadline, failure): ([KernelEffect], Instant?, NodeError?) = ([], nil, nil)
        switch step.work {
        case .opening:
            do throws(NodeError) {
                core = try NodeCore(
                    configuration, hosts: hosts, store: store, random: steps.header.random(configuration.key),
                    now: step.time)
            } catch {
                failure = error
            }
        case .input(let input):
            core?.handle(input, now: step.time)
            effects = core?.takeKernelEffects() ?? []
            deadline = core?.deadline
        case .job(_, let job): job.work()
        }
        // Beyond the end of its answers a step meets a closed store, and what it does then never happened.
        guard step.isFinished else { return store.difference == nil ? effects : [] }
        if let how = store.difference ?? compare(effects, with: step.effects) ?? compare(deadline, with: step) {
            throw .differs(step: step.number, what: summary(of: step), how: how)
        }
        if let failure { throw .notOpened("\(failure)") }
        for effect in effects { steps.open.note(effect) }
        return effects
    }

    private mutating func compare(_ effects: [KernelEffect], with recorded: [EffectMark]) -> String? {
        for (index, effect) in effects.enumerated() {
            let mark = EffectMark(effect, using: scratch)
            let expected = index < recorded.count ? recorded[index] : nil
            guard mark == expected else {
                let other = expected.map { "'\($0.kind)'" + ($0.kind == mark.kind ? " with other content" : "") }
                return "effect \(index + 1) is '\(summary(of: effect))', but the recording has \(other ?? "none")"
            }
            digest = digest.adding(UInt64(mark.kind.rawValue)).adding(mark.digest)
            effectCount += 1
        }
        return recorded.dropFirst(effects.count).first.map {
            "effect \(effects.count + 1) of the recording, '\($0.kind)', is missing"
        }
    }

    private func compare(_ deadline: Instant?, with step: RecordedStep) -> String? {
        func text(_ time: Instant) -> String { time == .distantFuture ? "never" : "in \(time - step.time)" }
        let deadline = deadline ?? .distantFuture
        return deadline == step.deadline
            ? nil : "the next deadline is \(text(deadline)), but in the recording it is \(text(step.deadline))"
    }

    /// The step in one line, which may have text of peers.
    package func summary(of step: RecordedStep) -> String {
        switch step.work {
        case .opening: "opening"
        case .input(let input): input.summary(names)
        case .job(let id, let job): "job \(id), \(job.name)"
        }
    }

    /// The effect in one line.
    package func summary(of effect: KernelEffect) -> String { NodeEffect(effect).summary(names) }

    private var names: [CapabilityName] { core?.localHello.capabilities.map(\.name) ?? [] }
}
