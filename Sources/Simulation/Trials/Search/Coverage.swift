import Chain
import Consensus
import EthCrypto
import EthNode
import Primitives
import Storage

/// A hash that is the same in each process, unlike `Hasher`'s (FNV-1a).
struct Fingerprint: Hashable {
    private(set) var value: UInt64 = 0xcbf2_9ce4_8422_2325

    init(_ text: String) { add(text) }

    mutating func add(_ number: some BinaryInteger) {
        value = (value ^ UInt64(truncatingIfNeeded: number)) &* 0x100_0000_01b3
        value ^= value >> 29
    }

    mutating func add(_ text: String) { for byte in text.utf8 { add(byte) } }
}

/// Messages of one kind that are sent at about the same time: a step of the protocol.
struct Wave: Hashable, Sendable {
    /// In milliseconds since the genesis.
    let start: Int
    let kind: String
    var senders: Instances

    /// Shorter than a link's latency.
    static let length = 8

    var time: Range<Int> { start..<start + Self.length }
}

/// The states that the honest instances of a trial have reached, and its steps, at which further faults can aim.
///
/// Nobody says what the states of a driver are. Four things stand for them: how it reacts, what its stored properties look like
/// then, how the heads and final blocks of all lie to each other, and the shape of the tree of the newest blocks. Each kind
/// of forged block that a node takes is a state too.
struct Coverage: Sendable {
    /// When a state was reached first.
    struct Visit: Sendable {
        let time: Int
        /// How near it seems to two final blocks of one height; 0 for one branch.
        var danger = 0
        /// Whether it is that a node has taken a forgery.
        var isForged = false
    }

    private(set) var states: [UInt64: Visit] = [:]
    /// Whether to read the properties of drivers, which takes a tenth of the time.
    var readsDrivers = false
    private(set) var waves: [Wave] = []

    private var lastReactions: [Int: UInt64] = [:]
    /// The pairs of reactions after which properties were read.
    private var examined: Set<UInt64> = []
    /// All blocks that anybody has stored, in that order, with the place of the parent, -1 for the genesis, and what is forged.
    private var tree: [(hash: Hash32, parent: Int, timestamp: UInt64, changes: [String])] = []
    /// The place of the newest final block.
    private var final = -1
    /// When a head has moved, if the positions weren't read since: others may follow within some milliseconds.
    private var lastMove: Int?

    /// The number of blocks whose order is a state.
    private static let window = 5

    mutating func note(_ observation: Observation, at replica: Replica) {
        let now = replica.network.elapsed
        if let move = lastMove, now > move + Wave.length {
            reachPositions(in: replica.network, at: move)
            lastMove = nil
        }
        switch observation {
        case .sent(let transmission, _) where transmission.forgery == nil && !transmission.isRelayed:
            if let index = waves.lastIndex(where: { $0.kind == transmission.kind }), waves[index].time.contains(now) {
                waves[index].senders.formUnion(replica.member)
            } else {
                waves.append(Wave(start: now, kind: transmission.kind, senders: replica.member))
            }
        case .stored(let block, let source) where !tree.contains(where: { $0.hash == block.hash }):
            let parent = tree.lastIndex { $0.hash == block.header.parentHash }
            // Each field that a faulty validator is free to choose, whatever its value, once others have built on it.
            for change in parent.map({ tree[$0].changes }) ?? [] {
                let state = Fingerprint(String(change.prefix { !$0.isNumber && $0 != "#" }))
                states[state.value] = states[state.value] ?? Visit(time: now, isForged: true)
            }
            tree.append((block.hash, parent ?? -1, block.timestamp, source?.forgery?.changes ?? []))
            reachTree(at: now)
        case .reacted(let reaction) where replica.isHonest:
            var pair = Fingerprint("reaction")
            pair.add(lastReactions.updateValue(reaction, forKey: replica.index) ?? 0)
            pair.add(reaction)
            reach(pair, at: now)
            guard readsDrivers, examined.insert(pair.value).inserted, let host = replica.host,
                let driver = Mirror(reflecting: host).children.first?.value
            else { return }
            for property in Mirror(reflecting: driver).children {
                var shape = Fingerprint(property.label ?? "")
                Self.describe(property.value, depth: 0, &shape)
                reach(shape, at: now)
            }
        case .finalized(let block) where replica.isHonest:
            final = max(final, tree.lastIndex { $0.hash == block.hash } ?? -1)
            reachTree(at: now)
            fallthrough
        case .headMoved where replica.isHonest:
            lastMove = now
        default: break
        }
    }

    private mutating func reach(_ state: Fingerprint, at now: Int, danger: Int = 0) {
        if states[state.value] == nil { states[state.value] = Visit(time: now, danger: danger) }
    }

    private mutating func reachTree(at now: Int) {
        var (state, danger) = (Fingerprint("tree"), 0)
        for place in tree.indices.suffix(Self.window) {
            let parent = tree[place].parent
            // Each change of the branch is a step towards a conflict.
            if parent != place - 1 { danger += 1 }
            state.add(min(place - parent, 3))
            if place >= tree.count - 2 {
                state.add(parent >= 0 && tree[place].timestamp > tree[parent].timestamp + 1 ? 1 : 0)
            }
        }
        // The number of blocks of the newest branch since it has left the final block.
        var (newest, last, against) = (tree.count - 1, final, 0)
        while newest != last {
            if newest > last {
                (newest, against) = (tree[newest].parent, against + 1)
            } else {
                last = tree[last].parent
            }
        }
        against = last == final ? 0 : min(against, 2)
        state.add(against)
        reach(state, at: now, danger: danger + 2 * against)
    }

    /// The heads, safe and final blocks of the honest instances, whoever has which, counted from the newest block that all have.
    private mutating func reachPositions(in network: TrialNetwork, at now: Int) {
        let chains = network.replicas.filter(\.isHonest).map(\.chain)
        var base = chains.map(\.head.number).min() ?? 0
        while base > 0, Set(chains.map { try? $0.store.canonicalHash(base) }).count > 1 { base -= 1 }
        let branches = chains.map { try? $0.store.canonicalHash(base + 1) }
        let places: [[Int]] = zip(chains, branches).map { chain, branch in
            let numbers: [UInt64] = [chain.head.number, chain.safe?.number ?? 0, chain.finalized?.number ?? 0]
            let heights: [Int] = numbers.map { $0 > base ? Int(min($0 - base, 2)) : 0 }
            return heights + [branches.count { $0 == branch }]
        }
        var state = Fingerprint("positions")
        for place in Set(places).sorted(by: { $0.lexicographicallyPrecedes($1) }).joined() { state.add(place) }
        let rivals = (0..<2).map { level in Set(zip(places, branches).filter { $0.0[level] > 0 }.map(\.1)).count }
        let danger = (rivals[0] > 1 ? 1 : 0) + (rivals[1] > 1 ? 5 : 0) + (places.contains { $0[2] > 0 } ? 3 : 0)
        reach(state, at: now, danger: danger)
    }

    /// Adds the cases, flags, and small counts of a value. Hashes and large numbers are new all the time, and say nothing.
    private static func describe(_ value: Any, depth: Int, _ shape: inout Fingerprint) {
        switch value {
        case let number as UInt64: return shape.add(min(number, 2))
        case let flag as Bool: return shape.add(flag ? 1 : 0)
        case is ChainPort, is PrivateKey, is Header, is Block, is ChainHead, is Hash32, is Address, is Signature: return
        default: guard depth < 4, !(value is any ConsensusRules) else { return }
        }
        let mirror = Mirror(reflecting: value)
        switch mirror.displayStyle {
        case .collection, .dictionary, .set: shape.add(min(mirror.children.count, 3))
        case .class, nil: break
        default:
            if mirror.displayStyle == .enum { shape.add(mirror.children.first?.label ?? "\(value)") }
            shape.add(mirror.children.count)
            for child in mirror.children { describe(child.value, depth: depth + 1, &shape) }
        }
    }
}
