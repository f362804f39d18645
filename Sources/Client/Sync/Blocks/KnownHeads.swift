import StarlingBlocks
import StarlingPrimitives
import StarlingSansIO

/// The genesis block and the recent heads of the local chain: peers may announce a block long after others have sent
/// it.
struct KnownHeads: Sendable {
    let genesis: BlockID
    private var recent = RecentSet<Hash32>(capacity: 256)

    init(genesis: Hash32) { self.genesis = BlockID(number: 0, hash: genesis) }

    func contains(_ hash: Hash32) -> Bool { hash == genesis.hash || recent.contains(hash) }

    mutating func insert(_ hash: Hash32, now: Instant) { recent.insert(hash, now: now) }
}
