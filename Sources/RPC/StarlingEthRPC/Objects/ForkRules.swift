import Chain
import EVM
import Execution
import Primitives
import StarlingJSONRPC

/// What the forks of a chain change, as eth_config shows it (EIP-7910).
struct ForkRules {
    private let config: ChainConfig
    private let schedule: ForkSchedule
    private let genesisTime: UInt64
    /// When forks begin, in seconds since the Unix epoch, ascending. Those by block number aren't among them.
    let times: [UInt64]

    init(_ config: ChainConfig, _ genesis: Header) {
        self.config = config
        schedule = ForkSchedule(config: config, genesisHash: genesis.hash, genesisTime: genesis.timestamp)
        genesisTime = genesis.timestamp
        times = Set(ChainConfig.timeForks.compactMap { config[keyPath: $0.path] }).sorted()
    }

    /// The system contracts with the names of their EIPs, each from the fork that brought it.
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

    /// The rules from a time on.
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
