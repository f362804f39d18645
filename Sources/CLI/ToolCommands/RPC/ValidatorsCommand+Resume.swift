import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingEthNode
import StarlingEthRuntime
import StarlingFiles
import StarlingJSONRPC
import StarlingNodeCommands
import StarlingRocksStore
import StarlingStorage

extension ValidatorsCommand {
    struct Resume: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Let a validator that waits after a restore sign again, once.",
            discussion: """
                It lowers the validator's signed height to its head, which forks the chain if any node has a later block. \
                So first start and connect every node that may have one. It refuses while a peer has later blocks.

                With --datadir, the node may be stopped. The override then applies at its next start, unless its peers \
                have later blocks.
                """)

        @Option(help: ArgumentHelp("Data directory of the node.", valueName: "directory"), completion: .directory)
        var datadir: String?

        @Flag(help: "Resume without comparing a peer, although more than one block may be missing.")
        var force: Bool = false

        @OptionGroup var target: RPCTarget

        func run() async throws {
            var target = target
            target.endpoint.rpc = datadir ?? target.endpoint.rpc
            let directory = UserPath.expandingTilde(target.endpoint.rpc)
            var isDirectory: ObjCBool = false
            _ = FileManager.default.fileExists(atPath: directory, isDirectory: &isDirectory)
            guard isDirectory.boolValue || datadir == nil else {
                throw CleanExit.failure(
                    "starling: there is no directory \(target.endpoint.rpc); pass the node's --datadir")
            }
            let result: JSON
            if isDirectory.boolValue, (try? await target.endpoint.client().call("web3_clientVersion", [])) == nil {
                do { result = try resume(stopped: directory) } catch { throw CleanExit.failure("starling: \(error)") }
            } else {
                result = try await resume(running: target)
            }
            show(result)
            if let refusal = result["refusal"]?.string { throw CleanExit.failure("starling: \(refusal)") }
        }

        /// Asks again while the node has just started, or is fetching the newest block.
        private func resume(running target: RPCTarget, attempts: Int = 40) async throws -> JSON {
            let result = try await target.withClient {
                try await $0.call("admin_resumeSigning", json: force ? [true] : []).json
            }
            let outcome = result["outcome"]?.string.flatMap(SigningStatus.Outcome.init)
            guard attempts > 1, outcome == .starting || outcome == .behind else { return result }
            try await Task.sleep(for: .milliseconds(250))
            return try await resume(running: target, attempts: attempts - 1)
        }

        /// The database is only read, so that root leaves no files in it that the node's user can't write.
        private func resume(stopped directory: String) throws -> JSON {
            let folder = ChainFolder(path: directory + "/chain", columns: DatabaseCommand.Target.columns) { warn($0) }
            guard !Self.isLocked(folder.path + "/LOCK") else {
                throw SetupError(
                    "a node runs in \(directory), but doesn't answer there; pass its URL or its --ipcpath as --rpc")
            }
            let store = RocksStore.isPresent(at: folder.path) ? try folder.openForReading() : nil
            defer { store?.close() }
            let head = try store.flatMap { try ChainStore($0).head() }?.number ?? 0
            let files = DataDirectory.signedHeights(in: directory).filter { !$0.hasSuffix(".tmp") }
            let stored = try store.flatMap { try SigningRecord.read(from: $0) }
            let records = try files.map { try SignedHeightFile.read($0) } + (stored.map { [$0.signed] } ?? [])
            guard store != nil || !files.isEmpty else {
                throw SetupError("\(directory) has neither a chain nor a signed height; pass the validator's --datadir")
            }
            // After a restore into a new directory, only the node knows where its records are.
            let isRefused = !force && (files.isEmpty || records.contains { $0.isFar(above: head) })
            if !isRefused { try SigningRule.Override(block: head, isForced: force).leave(in: directory) }
            return [
                "outcome": isRefused ? "alone" : "pending",
                "refusal": .optional(isRefused ? SigningStatus.Outcome.alone.refusal : nil) { .string($0) },
                "signedHeight": records.map(\.height).max().map { .number("\($0)") } ?? .null,
                // Only the node knows the other places, such as that beside its key.
                "isComplete": .bool(false), "head": .number("\(head)"),
                "peers": .null,
            ]
        }

        /// Whether a process holds RocksDB's lock.
        private static func isLocked(_ path: String) -> Bool {
            let descriptor = open(path, O_RDONLY | O_CLOEXEC)
            guard descriptor >= 0 else { return false }
            defer { close(descriptor) }
            return lockf(descriptor, F_TEST, 0) != 0
        }

        private func show(_ result: JSON) {
            if target.json { return printJSON(String(decoding: result.encoded, as: UTF8.self)) }
            func number(_ value: JSON?) -> String { if case .number(let text)? = value { text } else { "unknown" } }
            let peers = result["peers"]?.array
            let isIncomplete = result["isComplete"] == .bool(false) && result["signedHeight"] != .null
            let doubt = peers == nil ? " in this directory; a record elsewhere may be higher" : " or higher"
            print("signed height  \(number(result["signedHeight"]))\(isIncomplete ? doubt : "")")
            print("head           \(number(result["head"]))")
            if peers == nil { print("peers          unknown: the node is stopped") }
            if peers == [] { print("peers          none, so no other node's head was compared") }
            for peer in peers ?? [] {
                // A peer announces only the blocks that this node lacks, so a lower head may be outdated.
                let isHigher = UInt64(number(peer["head"])) ?? 0 > UInt64(number(result["head"])) ?? 0
                let state =
                    peer["isAhead"] == .bool(true)
                    ? "head \(number(peer["head"])), ahead"
                    : isHigher ? "head \(number(peer["head"])), but no better chain" : "no later block"
                print("peer           \(peer["id"]?.string ?? ""): \(state)")
            }
            switch result["outcome"]?.string.map(SigningStatus.Outcome.init) {
            case .some(.resumed): print("The validator signs again.")
            case .some(.notWaiting): print("The validator isn't waiting, so nothing has changed.")
            case .some(nil): print("The validator signs after its next start, unless it then learns of later blocks.")
            default: break
            }
        }
    }
}
