import StarlingDevP2P
package import StarlingEngines
package import StarlingEthCrypto
package import StarlingNodeCore
import StarlingRuntime
import StarlingSansIO

/// Replays a recorded node on one thread, without sockets, clock or database.
///
///     while let step = try replay.next() { let effects = try replay.run(step) }
package struct NodeReplay {
    package private(set) var steps: StepReader
    /// The number of effects that matched the recording.
    package private(set) var effectCount = 0
    private let configuration: NodeConfiguration
    private var hosts: [any HostConfiguration] = []
    private let store = ReplayedStore()
    private let scratch = FieldWriter()
    private var core: NodeCore?
    private var digest = Digest()

    /// - Parameters:
    ///   - key: the node key.
    ///   - consensus: the engine for the header's genesis and the validator key; nil for a node without a chain.
    ///   - own: this binary's custom hosts, in their initial state.
    package init(_ steps: StepReader, key: PrivateKey, consensus: (any ConsensusDriver)?, own: [any HostConfiguration])
        throws(RecordingError)
    {
        self.steps = steps
        guard let configuration = try? NodeConfiguration(recorded: steps.header.configuration, key: key) else {
            throw steps.entries.corruptionError
        }
        self.configuration = configuration
        for host in steps.header.hosts {
            switch host {
            case .chain(let chain):
                guard let consensus else { throw .missingComponent("a consensus") }
                hosts.append(chain.configuration(consensus) { [store] in store.isBuildDeadlinePassed })
            case .sidecar(let name, let count):
                let descriptor = CapabilityDescriptor(name: name, messageCount: count, limits: .standard)
                hosts.append(CapabilityConfiguration(Relay<RawMessage>(descriptor)))
            case .content(let hosted): hosts.append(SocketHostConfiguration(hosted, files: store))
            case .own(let names):
                guard let host = own.first(where: { $0.capabilities == names }) else {
                    throw .missingComponent("the capability " + names.map(\.description).joined(separator: ", "))
                }
                hosts.append(host)
            }
        }
    }

    /// A digest of all effects of the replay so far.
    package var trace: UInt64 { digest.value }

    /// Returns the next step, which must be run before another is read; nil at the end of the recording.
    package mutating func next() throws(RecordingError) -> RecordedStep? { try steps.next() }

    /// Runs a step, and compares it with the recording unless the step is unfinished.
    ///
    /// - Throws: `differs`; `notOpened`.
    package mutating func run(_ step: RecordedStep) throws(RecordingError) -> [KernelEffect] {
        store.begin(step.responses)
        var effects: [KernelEffect] = []
        var deadline: Instant?
        var failure: NodeError?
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
            effects = core?.takeEffects() ?? []
            deadline = core?.deadline
        case .job(_, let job): job.work()
        }
        // A step that runs out of responses sees a closed store, so its effects aren't those of the recorded node.
        guard step.isFinished else { return store.difference == nil ? effects : [] }
        if let how = store.difference ?? compare(effects, with: step.effects) ?? compare(deadline, with: step) {
            throw .differs(step: step.number, what: summary(of: step), how: how)
        }
        if let failure { throw .notOpened("\(failure)") }
        for effect in effects { steps.pending.record(effect) }
        return effects
    }

    private mutating func compare(_ effects: [KernelEffect], with recorded: [EffectDigest]) -> String? {
        for (index, effect) in effects.enumerated() {
            let actual = EffectDigest(effect, using: scratch)
            let expected = index < recorded.count ? recorded[index] : nil
            guard actual == expected else {
                let other = expected.map { "'\($0.kind)'" + ($0.kind == actual.kind ? " with other content" : "") }
                return "effect \(index + 1) is '\(summary(of: effect))', but the recording has \(other ?? "none")"
            }
            digest = digest.adding(UInt64(actual.kind.rawValue)).adding(actual.digest)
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

    /// Returns a one-line summary, which may contain untrusted text from peers.
    package func summary(of step: RecordedStep) -> String {
        switch step.work {
        case .opening: "opening"
        case .input(let input): input.summary(names)
        case .job(let id, let job): "job \(id), \(job.name)"
        }
    }

    package func summary(of effect: KernelEffect) -> String { effect.summary(names) }

    private var names: [CapabilityName] { core?.localHello.capabilities.map(\.name) ?? [] }
}
