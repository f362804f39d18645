import StarlingSansIO

/// The attacker's nodes, which try to withhold blocks from the honest ones.
struct Adversary: Sendable {
    let attack: AttackScenario.Kind
    /// The nodes from this index on are the attacker's.
    let firstNode: Int
    /// When the attacker's nodes stop sending, in an `AttackScenario.Kind.covertFlash`.
    let silentFrom: Instant
    private var announced: Set<UInt64> = []

    init(_ attack: AttackScenario.Kind, firstNode: Int, silentFrom: Instant) {
        self.attack = attack
        self.firstNode = firstNode
        self.silentFrom = silentFrom
    }

    /// Whether a node's message is dropped.
    func suppresses(_ kind: RelayMessageKind, of node: Int, _ now: Instant) -> Bool {
        guard node >= firstNode else { return false }
        return switch (attack, kind) {
        case (.covertFlash, _): now >= silentFrom
        case (.coldBoot, .block), (.coldBoot, .part), (.coldBoot, .announcement): true
        case (.falseAnnouncements, .block), (.falseAnnouncements, .part): true
        case (.coldBoot, _), (.falseAnnouncements, _): false
        }
    }

    /// Whether a node announces a block that it has just learned of. It announces each block once.
    mutating func announces(_ block: Int, at node: Int, _ now: Instant) -> Bool {
        guard attack == .falseAnnouncements, node >= firstNode else { return false }
        return announced.insert(UInt64(block) << 32 | UInt64(node)).inserted
    }
}
