package import StarlingBlocks
import StarlingEthCrypto
import StarlingEthNode
import StarlingPrimitives
import StarlingSansIO

/// The slots and epochs of a `BeaconChain`, and the payload attributes of their blocks. Slot 0 is the genesis block.
package struct SlotSchedule: Sendable {
    /// Ethereum has 32. With 4, a test sees finality within seconds.
    static let slotsPerEpoch: UInt64 = 4
    /// On average, one in this many slots is missed without a fault.
    private static let slotsPerMiss: UInt64 = 32
    /// 0.001 ether, in gwei.
    private static let withdrawalAmount: UInt64 = 1_000_000

    private let config: ChainConfig
    private let genesisTime: UInt64
    private let gasLimit: UInt64
    private let seconds: UInt64
    private let seed: UInt64

    /// - Parameters:
    ///   - seconds: the slot time; at least 1.
    ///   - gasLimit: the proposers' target from Amsterdam on; nil to keep the genesis block's.
    package init(_ genesis: Genesis, seconds: UInt64, seed: UInt64, gasLimit: UInt64? = nil) {
        config = genesis.config
        genesisTime = genesis.timestamp
        self.gasLimit = gasLimit ?? genesis.header(stateRoot: .zero).gasLimit
        self.seconds = seconds
        self.seed = seed
    }

    /// How long before its slot a proposer starts building.
    var buildTime: Duration { .seconds(min(seconds, 12)) / 3 }

    func slot(at timestamp: UInt64) -> UInt64 { (timestamp - min(timestamp, genesisTime)) / seconds }

    func start(of slot: UInt64) -> Instant { Instant(unixSeconds: min(genesisTime, .max / 2) + slot * seconds) }

    /// The first slot of the previous epoch. A block can justify its newest ancestor up to that slot.
    func checkpointSlot(for slot: UInt64) -> UInt64 { (max(1, slot / Self.slotsPerEpoch) - 1) * Self.slotsPerEpoch }

    func isSkipped(_ slot: UInt64) -> Bool {
        var random = NodeRandom(seed: seed, stream: slot)
        return random.next() % Self.slotsPerMiss == 0
    }

    /// Each block has one withdrawal, to the validators in turn.
    func attributes(slot: UInt64, parent: BlockID, proposer: Address, validators: [Address]) -> PayloadAttributes {
        let timestamp = start(of: slot).unixSeconds
        let fork = config.fork(number: parent.number + 1, time: timestamp)
        let root = Keccak256.hash(parent.hash.bytes)
        var attributes = PayloadAttributes(
            timestamp: timestamp, prevRandao: Keccak256.hash(root.bytes), feeRecipient: proposer)
        if fork >= .shanghai {
            let turn = parent.number % UInt64(validators.count)
            attributes.withdrawals = [
                Withdrawal(
                    index: parent.number, validatorIndex: turn, address: validators[Int(turn)],
                    amount: Self.withdrawalAmount)
            ]
        }
        if fork >= .cancun { attributes.parentBeaconBlockRoot = root }
        if fork >= .amsterdam {
            attributes.slotNumber = slot
            attributes.targetGasLimit = gasLimit
        }
        return attributes
    }
}
