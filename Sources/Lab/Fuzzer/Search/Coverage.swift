import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingPrimitives
import StarlingStorage

/// An FNV-1a hash. Unlike `Hasher`, it is the same in every process.
struct Fingerprint: Hashable {
    private(set) var value: UInt64 = 0xcbf2_9ce4_8422_2325

    init(_ text: String) { add(text) }

    mutating func add(_ number: some BinaryInteger) {
        value = (value ^ UInt64(truncatingIfNeeded: number)) &* 0x100_0000_01b3
        value ^= value >> 29
    }

    mutating func add(_ text: String) { for byte in text.utf8 { add(byte) } }
}

/// One step of the protocol: the messages of one kind that are sent at about the same time.
struct Wave: Hashable, Sendable {
    /// In milliseconds since the genesis.
    let start: Int
    let kind: String
    var senders: Instances

    /// The duration of a wave in milliseconds, which is shorter than a link's latency.
    static let length = 8

    var time: Range<Int> { start..<start + Self.length }
}

/// The states that a trial's honest instances have reached, and the protocol steps that further faults can target.
///
/// Engines don't declare their states, so four features approximate them:
///
/// - pairs of consecutive reactions, where a reaction is the kinds of messages and requests that one call produces,
/// - the shape of the engine's stored properties after each such pair,
/// - the relative positions of all heads and finalized blocks,
/// - the shape of the recent block tree.
///
/// Each kind of forged block that a node accepts is a state too.
struct Coverage: Sendable {
    /// The first visit of a state.
    struct Visit: Sendable {
        let time: Int
        /// An estimate of how close the state is to conflicting finalized blocks; 0 for a single branch.
        var danger = 0
        /// Whether the state is the acceptance of a forgery.
        var isForged = false
    }

    private(set) var states: [UInt64: Visit] = [:]
    /// Whether to read the engines' stored properties, which takes a tenth of the run time.
    var readsEngineState = false
    private(set) var waves: [Wave] = []

    private var lastReactions: [Int: UInt64] = [:]
    /// The pairs of reactions after which properties were read.
    private var examined: Set<UInt64> = []
    /// All blocks that any instance has stored, in order, each with its parent's index (-1 for the genesis) and its
    /// forged fields.
    private var tree: [(hash: Hash32, parent: Int, timestamp: UInt64, changes: [String])] = []
    /// The index of the newest finalized block.
    private var final = -1
    /// The time of the last head change that `reachPositions` hasn't recorded yet. Recording is delayed, because other
    /// heads may follow within milliseconds.
    private var lastMove: Int?

    /// The number of recent blocks whose tree shape forms a state.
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
            // Once a forged block has a child, each mutated field is a state, regardless of its value.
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
            guard readsEngineState, examined.insert(pair.value).inserted, let host = replica.host,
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
        for index in tree.indices.suffix(Self.window) {
            let parent = tree[index].parent
            // Each switch of branch is a step towards a conflict.
            if parent != index - 1 { danger += 1 }
            state.add(min(index - parent, 3))
            if index >= tree.count - 2 {
                state.add(parent >= 0 && tree[index].timestamp > tree[parent].timestamp + 1 ? 1 : 0)
            }
        }
        // The length of the newest branch since it diverged from the finalized block.
        var (newest, last, divergence) = (tree.count - 1, final, 0)
        while newest != last {
            if newest > last {
                (newest, divergence) = (tree[newest].parent, divergence + 1)
            } else {
                last = tree[last].parent
            }
        }
        divergence = last == final ? 0 : min(divergence, 2)
        state.add(divergence)
        reach(state, at: now, danger: danger + 2 * divergence)
    }

    /// Records the honest instances' heads, safe and finalized blocks, relative to their newest common block, and
    /// regardless of which instance has which.
    private mutating func reachPositions(in network: TrialNetwork, at now: Int) {
        let chains = network.replicas.filter(\.isHonest).map(\.chain)
        var base = chains.map(\.head.number).min() ?? 0
        while base > 0, Set(chains.map { try? $0.store.canonicalHash(base) }).count > 1 { base -= 1 }
        let branches = chains.map { try? $0.store.canonicalHash(base + 1) }
        let positions: [[Int]] = zip(chains, branches).map { chain, branch in
            let numbers: [UInt64] = [chain.head.number, chain.safe?.number ?? 0, chain.finalized?.number ?? 0]
            let heights: [Int] = numbers.map { $0 > base ? Int(min($0 - base, 2)) : 0 }
            return heights + [branches.count { $0 == branch }]
        }
        var state = Fingerprint("positions")
        for value in Set(positions).sorted(by: { $0.lexicographicallyPrecedes($1) }).joined() { state.add(value) }
        let rivals = (0..<2).map { level in Set(zip(positions, branches).filter { $0.0[level] > 0 }.map(\.1)).count }
        let danger = (rivals[0] > 1 ? 1 : 0) + (rivals[1] > 1 ? 5 : 0) + (positions.contains { $0[2] > 0 } ? 3 : 0)
        reach(state, at: now, danger: danger)
    }

    /// Adds a value's enum cases, flags and small counts. Hashes and large numbers are skipped, because they are always
    /// new.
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
