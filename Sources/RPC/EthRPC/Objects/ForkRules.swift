import StarlingBlocks
import StarlingEVM
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives

/// A chain's fork configurations, as `eth_config` returns them (EIP-7910).
struct ForkRules {
    private let config: ChainConfig
    private let schedule: ForkSchedule
    private let genesisTime: UInt64
    /// The activation times of the timestamp-based forks, in Unix seconds, ascending.
    let times: [UInt64]

    init(_ config: ChainConfig, _ genesis: Header) {
        self.config = config
        schedule = ForkSchedule(config: config, genesisHash: genesis.hash, genesisTime: genesis.timestamp)
        genesisTime = genesis.timestamp
        times = Set(ChainConfig.timeForks.compactMap { config[keyPath: $0.path] }).sorted()
    }

    /// The system contracts, each with its name in EIP-7910 and the fork that introduced it.
    private var systemContracts: [(name: String, since: Fork, address: Address)] {
        [
            ("BEACON_ROOTS_ADDRESS", .cancun, SystemContracts.beaconRoots),
            (
                "CONSOLIDATION_REQUEST_PREDEPLOY_ADDRESS", .prague,
                config.consolidationRequestContractAddress ?? SystemContracts.consolidations
            ), ("DEPOSIT_CONTRACT_ADDRESS", .prague, config.depositContractAddress ?? .zero),
            ("HISTORY_STORAGE_ADDRESS", .prague, SystemContracts.blockHashes),
            (
                "WITHDRAWAL_REQUEST_PREDEPLOY_ADDRESS", .prague,
                config.withdrawalRequestContractAddress ?? SystemContracts.withdrawals
            ), ("BUILDER_DEPOSIT_CONTRACT_ADDRESS", .amsterdam, SystemContracts.builderDeposits),
            ("BUILDER_EXIT_CONTRACT_ADDRESS", .amsterdam, SystemContracts.builderExits),
        ]
    }

    /// Returns the configuration that is active from `time` on.
    func json(at time: UInt64) -> JSON {
        let fork = config.fork(number: .max, time: time)
        let precompiles = Precompile.addresses(at: fork).compactMap { address in
            Precompile.at(address, fork).map { JSON.Member($0.name, .data(address)) }
        }
        let hash = schedule.forkID(number: .max, time: time).hash
        return [
            "activationTime": .number(String(time <= genesisTime ? 0 : time)),
            "blobSchedule": .optional(BlobGas.parameters(at: time, config: config)) { parameters in
                [
                    "target": .number(String(parameters.target)), "max": .number(String(parameters.max)),
                    "baseFeeUpdateFraction": .number(String(parameters.baseFeeUpdateFraction)),
                ]
            }, "chainId": .quantity(config.chainID),
            "forkId": .data((0..<4).map { UInt8(truncatingIfNeeded: hash >> (24 - 8 * $0)) }),
            "precompiles": .object(precompiles.sorted { $0.name < $1.name }),
            "systemContracts": .object(
                systemContracts.filter { $0.since <= fork }.map { JSON.Member($0.name, .data($0.address)) }),
        ]
    }
}
