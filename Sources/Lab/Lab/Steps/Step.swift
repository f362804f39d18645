import StarlingEngines

/// An entry of a playbook's `steps`. Steps run in order, and each ends once its effect has been observed.
package struct Step: Sendable {
    enum Kind: Sendable {
        case wait(Assertion)
        case sleep(seconds: Double)
        /// Waits for the steps that run in the background.
        case finish
        /// Ends when the fault does, or at once if that has no duration.
        case fault(Scenario.Fault)
        /// Ends all faults, but starts no node.
        case heal
        case start(Set<Int>, MemberOptions?)
        case backUp(Set<Int>)
        case restore(Set<Int>, Restoration)
        /// Waits until validators sign again, and overrides their wait if it halts the chain.
        case resume(Set<Int>)
        case vote(Ballot)
        /// Adds or removes static peers.
        case connect(Set<Int>, peers: Set<Int>, adds: Bool)
        case ban(Set<Int>, peers: Set<Int>, bans: Bool)
        case submit(Submission)
        case endLoad
        case misbehave(Set<Int>)
        case control(ChainControl)
    }

    /// What replaces a node's database.
    package enum Restoration: String, CaseIterable, Sendable {
        case backup, empty
        /// A backup on another machine, which has the node's keys but not its signed height.
        case backupElsewhere = "backup-elsewhere"
    }

    struct Ballot: Sendable {
        let subjects: Set<Int>
        let adds: Bool
        /// Nil for all validators.
        let voters: Set<Int>?
        /// The JSON-RPC method that casts the vote; nil for that of the built-in consensus.
        let method: String?

        static func method(of consensus: String) -> String? {
            [Clique.title: "clique_propose", QBFT.title: "qbft_proposeValidatorVote"][consensus]
        }
    }

    struct Submission: Sendable {
        let kind: Submitter.Kind
        /// The size of each batch. The next follows one block after the previous is mined.
        let counts: [Int]
        let node: Int
    }

    let kind: Kind
    /// The step as reports name it.
    let text: String
    /// File and line.
    let place: String
    /// Whether the next step begins without waiting for this one.
    let isBackground: Bool

    var fault: Scenario.Fault? { if case .fault(let fault) = kind { fault } else { nil } }
    var ballot: Ballot? { if case .vote(let ballot) = kind { ballot } else { nil } }
    var submission: Submission? { if case .submit(let submission) = kind { submission } else { nil } }
    var options: MemberOptions? { if case .start(_, let options) = kind { options } else { nil } }
    var control: ChainControl? { if case .control(let control) = kind { control } else { nil } }
    var funds: Bool { if case .fund? = control { true } else { false } }
    var reorganizes: Bool { if case .reorganize? = control { true } else { false } }
    var misbehaves: Bool { if case .misbehave = kind { true } else { false } }
}
