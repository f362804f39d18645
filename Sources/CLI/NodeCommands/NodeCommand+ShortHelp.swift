import StarlingCommandSupport

extension NodeCommand {
    /// The text of `node -h`, which fits a terminal of 80 columns and 24 lines.
    package static let shortHelp: String = """
        USAGE: \(Program.name) node [<options>]

        COMMON OPTIONS:
          --network <name>        devnet (default), mainnet, sepolia, hoodi or holesky.
          --genesis <file>        Genesis file of your own network.
          --datadir <directory>   Data directory for the database and the node key.
          --sync <mode>           Sync mode: full, snap or headers.
          --checkpoint <hash>     Sync to a trusted block, without a consensus client.
          --engine-port <port>    Port of the Engine API, for a consensus client.
          --jwt-secret <file>     Secret that the consensus client shares.
          --port <port>           TCP and UDP port for peers. Default: 30303.
          --bootnodes <enode,…>   Nodes from which discovery starts.
          --maxpeers <count>      Maximum number of peers. Default: 50.
          --http.addr <host>      Address for JSON-RPC. Default: 127.0.0.1.
          --http.port <port>      Port for JSON-RPC and the dashboard. Default: 8545.
          --miner.key <file>      Produce blocks with this validator key.
          --metrics               Serve Prometheus metrics at /metrics.
          --config <file>         Read options from a TOML file.
          --verbosity <level>     none, error, warning, info (default), debug or trace.

        See '\(Program.name) node --help' for all options.
        """
}
