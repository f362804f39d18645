import ArgumentParser
import StarlingCluster
import StarlingCommandSupport
import StarlingFaults
import StarlingLab

extension ClusterCommand {
    struct Reorg: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Replace the newest blocks of a running cluster.",
            discussion: """
                The blocks get new hashes on all nodes, and subscribers see their logs removed. Their transactions \
                are mined again, unless you drop them. It needs --consensus clique or pos, and can't replace a safe \
                or finalized block.
                """)

        @Argument(help: "Number of blocks, from 1 to \(ChainControl.depths.upperBound).")
        var depth: Int

        @Flag(help: "Drop the blocks' transactions. All nodes must be running.")
        var drop: Bool = false

        @OptionGroup var target: Target
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            try await target.apply(parent) { () throws(Misstatement) in
                guard ChainControl.depths.contains(depth) else {
                    throw Misstatement("expected a depth from 1 to \(ChainControl.depths.upperBound)")
                }
                return .reorganize(depth: UInt64(depth), drops: drop)
            }
        }
    }

    struct AdvanceTime: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Set the clocks of all nodes of a running cluster forward.",
            discussion: """
                Returns once all nodes have a block with the new time. The advance can't be undone, and also applies \
                to nodes that are restarted or added, and when the cluster is resumed.
                """)

        @Argument(help: "Duration, such as 90s, 1h30m or 7d.")
        var duration: String

        @OptionGroup var target: Target
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            try await target.apply(parent) { () throws(Misstatement) in try .advanceTime(by: duration) }
        }
    }

    struct Fund: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Send test ether to an address on a running cluster.",
            discussion: """
                The last of Starling's ten test accounts pays; it starts with 1,000,000 ether. Returns once all nodes \
                have the transfer.
                """)

        @Argument(help: "Recipient.")
        var address: String

        @Argument(help: "Amount, such as 100 or 0.5.")
        var ether: String = ChainControl.defaultEther

        @OptionGroup var target: Target
        @ParentCommand var parent: ClusterCommand

        func run() async throws {
            try await target.apply(parent) { () throws(Misstatement) in try .fund(address, ether: ether) }
        }
    }
}

extension ClusterCommand.Target {
    /// Applies the control that `parse` returns, and prints its result.
    fileprivate func apply(_ parent: ClusterCommand, _ parse: () throws(Misstatement) -> ChainControl) async throws {
        let control: ChainControl
        do { control = try parse() } catch { throw ValidationError("\(error)") }
        let progress = ProgressLine()
        let result: String
        do {
            defer { progress.end() }
            let change = ChainChange(try ControlClient(folder: cluster ?? parent.datadir))
            result = try await change.apply(control) { progress.show("Waiting for \($0.prefix(60))") }
        } catch {
            throw CleanExit.failure("cluster: \(error)")
        }
        print("Done: \(result).")
    }
}
