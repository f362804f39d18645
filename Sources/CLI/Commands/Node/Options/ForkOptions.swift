import ArgumentParser
import Networks

/// Options that move forks, named as in go-ethereum.
struct ForkOptions: ParsableArguments {
    @Option(
        "override.osaka", value: "time", help: "Activate Osaka at this Unix timestamp, overriding the genesis file.")
    var osaka: UInt64?

    @Option("override.bpo1", value: "time", help: "Activate BPO1 at this Unix timestamp.")
    var bpo1: UInt64?

    @Option("override.bpo2", value: "time", help: "Activate BPO2 at this Unix timestamp.")
    var bpo2: UInt64?

    @Option("override.amsterdam", value: "time", help: "Activate Amsterdam at this Unix timestamp.")
    var amsterdam: UInt64?

    @Option(
        "override.ubt", value: "time",
        help: "Schedule the unified binary trie fork at this Unix timestamp. Only the fork id changes.")
    var ubt: UInt64?

    func apply(to network: inout NetworkDefinition) throws(SetupError) {
        let given = [("osaka", osaka), ("bpo1", bpo1), ("bpo2", bpo2), ("amsterdam", amsterdam), ("ubt", ubt)]
            .compactMap { name, time in time.map { (name: name, time: $0) } }
        guard let why = network.moveForks(given.map { ("\($0.name)Time", $0.time) }) else { return }
        let options = given.map { "--override.\($0.name) \($0.time)" }.joined(separator: " ")
        throw SetupError("\(options) isn't possible on \(network.name): \(why)")
    }
}
