import NodeRecord
import Primitives
import SansIO

/// Finds out whether strangers can dial this node, in one family of addresses.
///
/// Only a connection that arrives proves it. What others say can make the node believe no more than that it is unreachable, which
/// makes it dial more.
struct ReachCheck: Sendable {
    /// What the node knows without asking.
    struct Facts {
        /// The TCP port that it announces.
        let port: UInt16
        /// Whether it has connected to an address lately. Some NATs let such an address in, and no other.
        let hasContacted: (IPAddress) -> Bool
        /// Whether an address is the machine's own, or was given by the operator or the router.
        let isOwn: (IPAddress) -> Bool
    }

    private struct Question: Sendable {
        let helper: NodeContact
        /// The address that it has promised to dial.
        var promise: IPAddress?
        var hasArrived = false
    }

    private static let maxHelpers = 16
    private static let questionsAtOnce = 3
    private static let interval = Duration.seconds(600)

    private let patience: Duration
    private(set) var verdict: Reachability
    /// An address on which two dial-backs agree, until the owner takes it. A single helper could name any address.
    var confirmed: IPAddress?
    private var hasConfirmed: Bool = false
    /// The nodes that dial back, the latest last, one of each subnet.
    private var helpers: [NodeContact] = []
    private var questions: [Question] = []
    /// The end of the questions, or the time for the next ones.
    private var due: Instant?
    /// The number of rounds in a row without a verdict.
    private var failures = 0

    init(_ family: AddressFamilies, timeoutScale: Int = 1) {
        verdict = Reachability(family: family)
        patience = .seconds(4) * timeoutScale
    }

    var deadline: Instant? { helpers.isEmpty ? nil : due }

    mutating func add(_ helper: NodeContact, now: Instant) {
        guard !helper.ip.isLAN else { return }
        helpers.removeAll { Subnet($0.ip) == Subnet(helper.ip) }
        helpers = helpers.suffix(Self.maxHelpers - 1) + [helper]
        // More are found in that second.
        if due == nil { due = now + .seconds(1) }
    }

    /// The node may be elsewhere now.
    mutating func restart(now: Instant) {
        (verdict, questions, failures) = (Reachability(family: verdict.family), [], 0)
        hasConfirmed = false
        due = now + .seconds(1)
    }

    /// Ends the questions, or begins new ones.
    ///
    /// - Returns: whom to ask.
    mutating func deadlineReached(_ facts: Facts, random: inout NodeRandom, now: Instant) -> [NodeContact] {
        guard let deadline, deadline <= now else { return [] }
        guard questions.isEmpty else {
            conclude(facts, now: now)
            return []
        }
        let shuffled = helpers.shuffled(using: &random)
        let asked = shuffled.filter { !facts.hasContacted($0.ip) } + shuffled.filter { facts.hasContacted($0.ip) }
        questions = asked.prefix(Self.questionsAtOnce).map { Question(helper: $0) }
        due = now + patience
        return questions.map(\.helper)
    }

    mutating func answered(by id: NodeID, promising ip: IPAddress?) {
        guard let index = questions.firstIndex(where: { $0.helper.id == id }), let ip,
            verdict.family.contains(ip), RelayRules.mayRelay(ip, from: questions[index].helper.ip)
        else { return }
        questions[index].promise = ip
    }

    /// Notes an accepted connection.
    ///
    /// - Parameter announced: where this node says that it is.
    /// - Returns: whether it is a dial back, and no node that wants to be a peer. These dial from their listening ports, which
    ///   a NAT may show as it does in discovery.
    mutating func accepted(from source: Endpoint, announced: Endpoint?, _ facts: Facts, now: Instant) -> Bool {
        if let index = questions.firstIndex(where: {
            $0.helper.ip == source.ip && ![$0.helper.tcpPort, $0.helper.udpPort].contains(source.port)
        }),
            !questions[index].hasArrived
        {
            questions[index].hasArrived = true
            return true
        }
        guard questions.isEmpty, !source.ip.isLAN, !facts.hasContacted(source.ip) else { return false }
        verdict.isReachable = true
        verdict.endpoint = announced ?? verdict.endpoint
        // Only dial-backs confirm the address, so connections must not postpone them for ever.
        due = min(hasConfirmed ? .distantFuture : due ?? .distantFuture, now + Self.interval)
        return false
    }

    private mutating func conclude(_ facts: Facts, now: Instant) {
        defer { questions = [] }
        let arrivals = questions.filter(\.hasArrived).compactMap(\.promise)
        confirmed = arrivals.first { ip in arrivals.count { $0 == ip } > 1 }
        hasConfirmed = confirmed != nil
        let promises = questions.compactMap(\.promise)
        let proof = questions.first { question in
            question.hasArrived
                && (!facts.hasContacted(question.helper.ip) || question.promise.map(facts.isOwn) == true)
        }
        let hasFailed = !questions.contains(where: \.hasArrived) && promises.count >= min(2, questions.count)
        guard proof != nil || hasFailed else {
            due = now + min(.seconds(15 << min(failures, 6)), Self.interval)
            failures += 1
            return
        }
        verdict.isReachable = proof != nil
        verdict.endpoint = (proof?.promise ?? promises.first).map { Endpoint(ip: $0, port: facts.port) }
        (due, failures) = (now + Self.interval, 0)
    }
}
