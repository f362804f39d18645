import StarlingBlocks
import StarlingEthWire
import StarlingPrimitives
import StarlingStorage
import Testing

@testable import StarlingEthNode

@Suite("The Status of each version of eth")
struct StatusVersionTests {
    /// go-ethereum disconnects a peer whose Status names another version than the negotiated one.
    @Test(arguments: EthVersion.allCases) func aStatusNamesTheNegotiatedVersion(_ version: EthVersion) {
        let header = Genesis.devnet().header(stateRoot: .emptyTrieRoot)
        let view = EthView(
            networkID: 1, genesisHash: header.hash,
            forks: ForkSchedule(config: Genesis.devnet().config, genesisHash: header.hash, genesisTime: 0),
            head: ChainHead(hash: header.hash, header: header, totalDifficulty: .one))
        #expect(view.status(version: version).version == version.number)
        #expect(view.refusal(of: view.status(version: version), version: version) == nil)
    }
}
