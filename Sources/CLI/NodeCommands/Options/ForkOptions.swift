import ArgumentParser
import StarlingCommandSupport
import StarlingGenesis

/// Options that override the activation times of hard forks, named as in go-ethereum.
struct ForkOptions: ParsableArguments {
    @Option(
        "override.genesis", value: "file",
        help: "Take the fork schedule from this newer genesis file of the same network. Without --network, a "
            + "proof-of-stake genesis acts as --genesis.", completion: .file())
    var newerGenesis: String?

    @Option("override.shanghai", value: "time", help: "Activate Shanghai at this Unix timestamp.")
    var shanghai: UInt64?

    @Option("override.cancun", value: "time", help: "Activate Cancun at this Unix timestamp.")
    var cancun: UInt64?

    @Option("override.prague", value: "time", help: "Activate Prague at this Unix timestamp.")
    var prague: UInt64?

    @Option(
        "override.osaka", value: "time", help: "Activate Osaka at this Unix timestamp, overriding the genesis file.")
    var osaka: UInt64?

    @Option("override.bpo1", value: "time", help: "Activate BPO1 at this Unix timestamp.")
    var bpo1: UInt64?

    @Option("override.bpo2", value: "time", help: "Activate BPO2 at this Unix timestamp.")
    var bpo2: UInt64?

    @Option("override.bpo3", value: "time", help: "Activate BPO3 at this Unix timestamp.")
    var bpo3: UInt64?

    @Option("override.bpo4", value: "time", help: "Activate BPO4 at this Unix timestamp.")
    var bpo4: UInt64?

    @Option("override.bpo5", value: "time", help: "Activate BPO5 at this Unix timestamp.")
    var bpo5: UInt64?

    @Option("override.amsterdam", value: "time", help: "Activate Amsterdam at this Unix timestamp.")
    var amsterdam: UInt64?

    @Option("override.bogota", value: "time", help: "Schedule Bogota at this Unix timestamp. The node halts there.")
    var bogota: UInt64?

    @Option(
        "override.ubt", value: "time",
        help: "Schedule the unified binary trie fork at this Unix timestamp. The node halts there.")
    var ubt: UInt64?

    func apply(to network: inout NetworkDefinition) throws {
        if let newerGenesis {
            let (genesis, notes) = try GenesisFile.loadWithNotes(newerGenesis)
            if let why = network.adoptForks(of: genesis) {
                throw SetupError("--override.genesis \(newerGenesis) isn't possible on \(network.name): \(why)")
            }
            network.notes += notes
        }
        let times: KeyValuePairs<String, UInt64?> = [
            "shanghai": shanghai, "cancun": cancun, "prague": prague, "osaka": osaka, "bpo1": bpo1, "bpo2": bpo2,
            "bpo3": bpo3, "bpo4": bpo4, "bpo5": bpo5, "amsterdam": amsterdam, "bogota": bogota, "ubt": ubt,
        ]
        let given = times.compactMap { name, time in time.map { (name: name, time: $0) } }
        guard let why = network.moveForks(given.map { ("\($0.name)Time", $0.time) }) else { return }
        let options = given.map { "--override.\($0.name) \($0.time)" }.joined(separator: " ")
        throw SetupError("\(options) isn't possible on \(network.name): \(why)")
    }
}
