import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync

extension Downloads {
    /// Downloads without peers, at genesis.
    static var idle: Downloads {
        Downloads(
            blocks: BlockDownloader(genesis: .zero, head: TestChain(length: 0).head(0), random: NodeRandom(seed: 1)),
            headers: TrustedHeaders(TrustedChain(), followsPeers: false, random: NodeRandom(seed: 1)))
    }
}
