import StarlingCommandSupport

/// The help of `cluster` that the argument parser doesn't generate.
package enum ClusterHelp {
    /// The text of `cluster -h`, which fits a terminal of 80 columns and 24 lines.
    package static let short: String = """
        USAGE: \(Program.name) cluster [<options>] [-- <node options> ...]
               \(Program.name) cluster <subcommand>

        COMMON OPTIONS:
          --nodes <count>         Number of nodes. Default: 4.
          --consensus <name>      clique (default), qbft, pos and others.
          --block-time <seconds>  Time between blocks. Default: 2.
          --genesis <file>        Accounts, contracts and forks of your own chain.
          --datadir <directory>   Keep the chain here, or resume it.
          --background            Return once all nodes are up.
          --until-block <number>  Exit with status 0 once all nodes have this block.

        SUBCOMMANDS:
          up, down                      Start or stop the cluster.
          status, info, logs            Show its nodes, accounts and logs.
          stop, start, pause, resume    Control single nodes.
          add, remove, restart          Change or upgrade the nodes.
          reorg, advance-time, fund     Change the chain, as a test needs it.
          disrupt, assert, run          Inject faults, and check the outcome.
          join-info, export             Attach other clients, or deploy elsewhere.

        See '\(Program.name) cluster --help' for all options.
        """
}
