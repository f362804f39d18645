import Foundation
package import Logging
import StarlingBlocks
import StarlingCommandSupport
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingFiles
import StarlingGenesis
import StarlingJSONRPC
import StarlingKeyValue
import StarlingNAT
package import StarlingNodeCore
import StarlingPeerBook
import StarlingPrimitives
package import StarlingRuntime
package import StarlingSansIO
import StarlingStorage
import StarlingSync
import Synchronization

/// The log of a node on standard error, with one line per event.
package struct NodeLog {
    /// The number of the last head that any copy of the log has seen.
    private final class LastHead: Sendable {
        let number: Atomic<UInt64> = Atomic(0)
    }

    private let lastHead: LastHead = .init()
    private let format: LogFormat
    package let output: LogOutput
    /// Receives the lines instead of `output`, in a simulation.
    package var handler: (any LogHandler)?

    package init(verbosity: Int, format: LogFormat, output: LogOutput = LogOutput(.standardError)) {
        (self.format, self.output) = (format, output)
        output.levels.common = LogLevels.numbered[min(max(verbosity, 0), 5)]
    }

    package var logger: Logger { logger(of: .node) }

    /// Returns the logger for one part of the node.
    func logger(of part: LogPart) -> Logger {
        Logger(label: "starling") { handler ?? LineLog(label: $0, part: part, format: format, output: output) }
    }

    /// The JSON-RPC methods that change the log levels at run time.
    var methods: [RPCMethod] {
        let output = output
        return [
            RPCMethod(
                "debug_verbosity", "Sets the log level, like --verbosity.", parameters: ["level"],
                changesNode: true
            ) { arguments in
                let level = try arguments.count(0)
                guard level < UInt64(LogLevels.numbered.count) else {
                    throw RPCError.invalidParameters("the levels are 0 to 5")
                }
                output.levels.common = LogLevels.numbered[Int(level)]
                return .null
            },
            RPCMethod(
                "debug_vmodule", "Sets log levels per module, such as peers=4,sync=5.",
                parameters: ["levels"], changesNode: true
            ) { arguments in
                let text = try arguments.text(0)
                do throws(LogLevels.InvalidText) {
                    output.levels.parts = try LogLevels.parts(text)
                } catch {
                    throw RPCError.invalidParameters(error.words)
                }
                return .null
            },
        ]
    }

    func started(_ setup: NodeSetup, _ node: NodeSnapshot, rpc: String?, engine: String?, metrics: String?) {
        let config = setup.network.genesis.config
        logger.info("network \(setup.network.name), chain id \(config.chainID), network id \(setup.network.networkID)")
        if let head = node.chain?.status.head {
            lastHead.number.store(head.number, ordering: .relaxed)
            logger.info("head \(head.number) \(head.hash)", metadata: LogSubject.block(head).metadata)
        }
        let launch = setup.network.genesis.timestamp
        if launch > node.unixTime.unixSeconds {
            logger.info("the chain starts at its genesis timestamp, in \(launch - node.unixTime.unixSeconds) s")
        }
        for fork in ChainConfig.timeForks {
            guard let time = config[keyPath: fork.path], time > max(launch, node.unixTime.unixSeconds) else { continue }
            let date: String = Date(timeIntervalSince1970: TimeInterval(min(time, 1 << 37))).ISO8601Format()
            logger.info("hard fork \(fork.key.dropLast("Time".count)) activates at \(date) (\(time))")
        }
        logger.info("\(node.enode)")
        logger.info("\(node.status.record)")
        if let producer = setup.chain.producer { logger.info("producing blocks as \(producer.checksummed)") }
        if let engine { logger.info("Engine API \(engine)") }
        if setup.chain.trust == .nobody {
            logger.log(
                level: engine == nil ? .warning : .info,
                """
                \(setup.network.name) needs a fork choice source: the node won't sync until a consensus client \
                connects to the Engine API; or use --checkpoint HASH, or --unsafe-follow
                """)
        }
        if setup.chain.executor == nil {
            logger.warning(
                """
                this node doesn't execute the blocks of \(setup.network.name): it relays transactions without \
                checking nonce and balance, unless the blocks have access lists or the head's state was imported
                """)
        }
        for note in setup.network.notes + setup.warnings { logger.warning("\(note)") }
        if let summary = setup.admission?.summary { logger.info("\(summary)") }
        if let accounts = setup.accounts {
            logger.info(
                "accepting transactions only from accounts on the allowlist (\(counted(accounts.entries.count, "entry", plural: "entries")))"
            )
        }
        if let proxy = setup.node.proxy { logger.info("all dials go through the proxy at \(proxy)") }
        logger.info("JSON-RPC \(rpc ?? "off")")
        if let metrics { logger.info("metrics \(metrics)") }
        if setup.network.hasPublicSigners, IPAddress(setup.node.bindHost)?.isLoopback != true || !setup.isAddressGiven {
            logger.warning(
                """
                \(NetworkDefinition.publicSignersWarning): anyone who can connect to the node can rewrite its \
                chain; it listens on \(setup.node.bindHost); use --addr to change that
                """)
        }
    }

    /// - Parameter error: why the database can't be written; nil once it is writable again.
    func storeChanged(_ error: StorageError?) {
        guard let error else { return logger.info("disk space is available again; the node resumes") }
        logger.error("\(error); \(error.isTemporary ? "the chain is stalled until then" : "the node stops")")
    }

    func stopping() { logger.info("stopping") }
    func stopped() { logger.info("stopped") }

    /// A new rate limiter for lines that other nodes can trigger. The debug and trace levels allow ten times as many.
    package var limit: LogRateLimiter { LogRateLimiter(factor: logger.logLevel <= .debug ? 10 : 1) }

    /// Writes the line of an event, unless the limit for lines of its kind is reached.
    ///
    /// - Parameter now: the time on a monotonic clock.
    package func report(_ event: NodeEvent, _ limit: inout LogRateLimiter, now: Instant) {
        for (cause, count) in limit.suppressed(now: now) {
            logger.warning("\(count) more lines like '\(cause)' suppressed")
        }
        let part = LogPart(of: event)
        let line: LogLine?
        switch ChainEvent(event) {
        case .chain(let event): line = self.line(of: event)
        case .localTransactions(let report): return logger(of: part).log(report)
        case .pluginFailed(let fault): line = .limited(.info, "consensus", "consensus: \(fault)")
        case .engine(let event): line = .limited(.info, "consensus", "consensus: \(event)")
        case .transactionTimedOut(let hash, let sender, let delay):
            line = .limited(
                .warning, "transaction timed out",
                "transaction \(hash) from \(sender) exceeded the limit of time or memory for building a block; it is left out for \(delay.components.seconds) s"
            )
        case .blockTimedOut(let timeout):
            line = .limited(
                .warning, "block timed out",
                "block \(timeout.block.number) (\(timeout.block.hash)) by \(timeout.author) exceeded the limit of "
                    + "\(timeout.time.components.seconds) s or that of memory; it is retried while its branch is the best, "
                    + "and without limits once a majority has built on it")
        case .conflictingFinality(let conflict): line = .limited(.error, "conflicting finality", "\(conflict)")
        case .finalizedBlockAbandoned(let number):
            line = .limited(
                .warning, "finalized block abandoned",
                "the consensus client has chosen a branch without block \(number), which it had finalized; "
                    + "the node follows it, so check the client's checkpoint")
        case .signingResumed(let head):
            line = .limited(.info, "signing resumed", "this validator signs again, after block \(head)")
        case .indexing(blocksLeft: 0): line = .limited(.info, "indexed", "logs and state history are indexed")
        case .indexing(let count):
            line = .limited(
                .info, "indexing",
                "indexing logs and state history: \(count) blocks left; queries of those are slower meanwhile")
        case .unknownCommand(let type):
            line = .limited(
                .error, "unknown command",
                "ignored a command of type \(type): the chain accepts only its consensus engine's Command")
        case nil: line = self.line(of: event)
        }
        guard let line, output.levels[part] <= line.level else { return }
        if let cause = line.cause, !limit.admits(cause, of: line.peer?.id, isOfChain: line.isOfChain, now: now) {
            return
        }
        logger(of: part).log(level: line.level, "\(line.text())", metadata: line.subject.metadata)
    }

    private func line(of event: ReachEvent) -> LogLine {
        switch event {
        case .judged, .forwarded: .limited(.info, "reachability", "\(event)")
        case .notForwarded: .unlimited(.warning, "\(event)")
        case .cannotConnect: .limited(.warning, "can't connect", "\(event)")
        case .met(let id, _): .limited(.info, "peer met", about: LogSubject(peer: id), "\(event)")
        case .endpointChanged: .limited(.info, "address changed", "\(event)")
        case .networkChanged: .limited(.info, "network", "\(event)")
        }
    }

    private func line(of decision: PeerEvent) -> LogLine {
        let subject = LogSubject(peer: decision.node)
        let cause = "peers: \(decision.kind.words)"
        return switch decision {
        case .banned(let id, let offence, _):
            .limited(
                .warning, cause, about: subject,
                "banned \(id.short) for: \(offence.words); see 'starling peers bans' and 'starling peers unban'")
        case .subnetClosed(let subnet, let score):
            .limited(.warning, cause, "refusing new nodes from \(subnet), whose score is \(score)")
        case .refused(let id, .banned): .limited(.info, cause, about: subject, "refused \(id.short): it is banned")
        case .pardoned(let id, _):
            .limited(.info, cause, about: subject, "cleared the score and any ban of \(id.short)")
        default: .limited(.debug, cause, about: subject, "peers: \(decision)")
        }
    }

    private func line(of event: NodeEvent) -> LogLine? {
        switch event {
        case .peerConnected(let peer, let capabilities):
            // Each direction has its own rate limit, so that a flood of inbound connections can't hide outbound peers.
            .limited(
                .info, "\(peer.direction) peer connected", of: peer,
                "peer \(peer) connected (\(peer.direction)): \(peer.clientID) "
                    + capabilities.map(\.description).joined(separator: " "))
        case .peerDisconnected(let peer, let cause):
            .limited(.info, "\(peer.direction) peer disconnected", of: peer, "peer \(peer) disconnected: \(cause)")
        case .connectionRefused(let endpoint, let reason):
            .limited(.debug, "connection refused", "connection with \(endpoint) refused: \(reason)")
        case .offence(let peer, let offence) where offence == .wrongFork:
            .limited(
                .warning, Offence.wrongFork.words, of: peer,
                "peer \(peer): \(Offence.wrongFork.words): its network ID, genesis block or fork schedule differs; if it "
                    + "belongs to this network, compare --network, --genesis and --networkid" + offence.detailSuffix)
        case .offence(let peer, let offence):
            .limited(
                .warning, offence.words, of: peer,
                "peer \(peer): \(offence.words)" + offence.detailSuffix)

        case .peerBook(let decision): line(of: decision)
        case .capability(let name, let payload):
            event.ofReach.map(line(of:))
                ?? .limited(event.topicEvent?.kind == .refused ? .warning : .info, "\(name)", "\(name): \(payload)")
        case .sidecar(let name, let isAttached):
            .limited(.info, "\(name)", "\(name): \(isAttached ? "sidecar attached" : "sidecar detached")")
        case .peersForgotten(let text): .limited(.warning, "peer database failed", "\(text)")
        case .clockSet(let change): .unlimited(.warning, "the system clock jumped by \(Self.seconds(change))")
        case .clockDiffers(let difference, let subnets):
            .limited(.warning, "clock", Self.clockWarning(difference, subnets))
        case .descriptorsLacking(let limit):
            .unlimited(
                .warning, "no file descriptors are left for connections (limit \(limit)): raise the limit (ulimit -n)")
        case .nameNotFound(let why, let again):
            .limited(
                .warning, "name lookup failed",
                "\(why); check the name and this machine's DNS settings; next attempt in \(again.components.seconds) s")
        }
    }

    func line(ofHead head: ChainHead, dropped: Int) -> LogLine {
        // A rewind, such as debug_setHead, puts no block in the place of the dropped ones.
        let former = lastHead.number.exchange(head.number, ordering: .relaxed)
        let cause = former > head.number && former - head.number == dropped ? "rewind" : "reorg"
        return .limited(
            .info, "head", about: .block(head), isOfChain: true,
            "head \(head.number) \(head.hash.hex.prefix(8)), gas \(head.header.gasUsed)"
                + (dropped > 0 ? ", \(counted(dropped, "block")) undone by a \(cause)" : ""))
    }

    private func line(of event: EthNodeEvent) -> LogLine? {
        switch event {
        case .newHead(let head, let dropped): line(ofHead: head, dropped: dropped)
        case .sealed(let head, let transactions, let inTurn):
            .unlimited(
                .info, about: .block(head),
                "sealed \(head.number) \(head.hash.hex.prefix(8)) \(inTurn ? "in" : "out of") turn, "
                    + "\(counted(transactions, "transaction"))")
        case .sealingFailed(let why):
            // Engines also report problems that prevent no block, such as a key on two machines.
            .limited(.warning, "block production", isOfChain: true, "block production problem: \(why)")
        case .blockArrived(let hash, let number, _, let sealedHere):
            sealedHere
                ? nil
                : .limited(
                    .debug, "arrived", about: .block(number, hash), isOfChain: true,
                    "block \(number) \(hash.hex.prefix(8)) arrived")
        case .blockRejected(let number, let hash, let why):
            .limited(.warning, "block refused", about: .block(number, hash), "block \(number) refused: \(why)")
        case .trustedHead(let number, let hash):
            .limited(.info, "trusted", about: .block(number, hash), "trusted block \(number) \(hash.hex.prefix(8))")
        case .trustFailed(let why): .limited(.warning, "no trusted block", "\(why)")
        case .syncStarted(let target):
            .limited(.info, "syncing", about: .block(target), "syncing to block \(target)")
        case .syncProgress(let phase): .limited(.info, "sync: \(phase.kind)", "sync: \(phase)")
        case .syncFinished(let number):
            .limited(.info, "in sync", about: .block(number), "the blocks up to \(number) are synced")
        case .stateFetched(let number):
            .limited(.info, "state", about: .block(number), "the state of block \(number) is synced")
        case .stateStopped(let why): .limited(.warning, "no state", "\(why)")
        case .failed(let text): .limited(.error, "the disk failed", "\(text)")
        }
    }
}

extension Offence {
    fileprivate var detailSuffix: String { detail.map { " (\($0.text))" } ?? "" }
}

extension Peer {
    fileprivate var direction: String { isInbound ? "inbound" : "outbound" }
}

extension NodeLog {
    fileprivate static func clockWarning(_ difference: Duration, _ subnets: Int) -> String {
        let side = difference > .zero ? "behind" : "ahead of"
        let amount = seconds(max(difference, .zero - difference))
        return
            "this node's clock is \(amount) \(side) other nodes' clocks (\(subnets) subnets); check the time service (NTP)"
    }

    fileprivate static func seconds(_ duration: Duration) -> String {
        duration.formatted(.units(allowed: [.days, .hours, .minutes, .seconds], fractionalPart: .show(length: 1)))
    }
}
