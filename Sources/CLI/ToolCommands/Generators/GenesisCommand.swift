import ArgumentParser
import StarlingApplications
import StarlingBlocks
import StarlingCommandSupport
import StarlingExecution
import StarlingGenesis
import StarlingNodeCommands

package struct GenesisCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "genesis", abstract: "Read and write genesis files in go-ethereum's format.",
        subcommands: [HashCommand.self, ForkIDs.self, New.self])

    struct File: ParsableArguments {
        @Argument(
            help: "Genesis file, or name of a network: mainnet, sepolia, holesky, hoodi, devnet.", completion: .file())
        var genesis: String

        func load() throws -> (genesis: Genesis, header: Header) { try GenesisCommand.load(genesis) }
    }

    /// Loads a genesis file, or a network by its name.
    static func load(_ genesis: String) throws -> (genesis: Genesis, header: Header) {
        do {
            let applications = Program.applications.map(\.name)
            let network =
                try genesis == "devnet"
                ? .devnet(from: .newest, applications: applications) : NetworkDefinition.named(genesis)
            for note in network.notes { warn(note) }
            return (network.genesis, try GenesisState.block(of: network.genesis).header)
        } catch {
            throw CleanExit.failure("genesis: \(error)")
        }
    }

    struct HashCommand: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "hash", abstract: "Compute the hash of the genesis block and its state root.")

        @OptionGroup var file: File

        func run() throws {
            let header = try file.load().header
            print("hash        \(header.hash)")
            print("state root  \(header.stateRoot)")
        }
    }

    struct ForkIDs: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "forkids", abstract: "Compute the fork IDs of a network (EIP-2124, EIP-6122).")

        @OptionGroup var file: File

        func run() throws {
            let (genesis, header) = try file.load()
            let schedule = ForkSchedule(
                config: genesis.config, genesisHash: header.hash, genesisTime: header.timestamp)
            print("from block  from time   fork id     next")
            for (number, time, forkID) in schedule.forkIDs {
                let hash = ForkID(hash: forkID.hash, next: 0).description
                print("\(number)".padding(to: 12) + "\(time)".padding(to: 12) + "0x\(hash)  \(forkID.next)")
            }
        }
    }
}
