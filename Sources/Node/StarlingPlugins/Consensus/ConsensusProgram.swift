package import Consensus
import DevP2P
import EthNode
import NIOCore
import NIOPosix
import NodeCore
public import NodeNIO
import Sidecar
import Storage

/// Lets a program behind a Unix socket decide on the blocks of a node whose chain has the consensus `program`, `program-solo`
/// or `external` (docs/specs/consensus-plugin.md; Examples/consensus-program).
///
/// The program may come and go. Meanwhile the node follows the chain, and makes no blocks.
public struct ConsensusProgram: Sendable {
    private typealias Writer = NIOAsyncChannelOutboundWriter<ByteBuffer>

    /// The name in genesis files and on command lines of the consensus whose programs exchange frames.
    public static let consensus = External.title
    /// The consensus whose programs are whole drivers, and exchange lines.
    package static let plugins: [any ProgramPlugin.Type] = [
        ProgramConsensus<QuorumSealing>.self, ProgramConsensus<AuthorSealing>.self,
    ]

    /// The delay before the next attempt to connect.
    private static let pause = Duration.seconds(1)
    /// A block, and some bytes.
    private static let maxFrameBytes = BlockBuilder.maxTransactionBytes + (1 << 20)

    private let path: String
    private let service: NodeService
    /// Nil if the program is a whole driver.
    private let external: External?

    /// - Parameters:
    ///   - path: of the socket that the program listens on.
    ///   - service: a running node.
    /// - Returns: nil if the node's chain has another consensus, or if it has none.
    public init?(path: String, deciding service: NodeService) async throws(NodeServiceError) {
        let consensus: (any ConsensusDriver)? = try await service.read { (core: NodeCore) in
            core.host(EthNode.self)?.configuration.consensus
        }
        guard let consensus else { throw .noSuchCapability(EthNode.builtIn[0]) }
        guard consensus is External || consensus is any ProgramPlugin else { return nil }
        (self.path, self.service, external) = (path, service, consensus as? External)
    }

    /// Serves the program until the task is cancelled, or until the node stops. If the connection is lost, a new one is opened.
    ///
    /// - Parameter report: gets a sentence when the program comes or goes.
    public func run(_ report: @Sendable (String) -> Void) async {
        var last: String?
        while !Task.isCancelled {
            var text: String
            do {
                try await serve { report("the consensus plugin at \(path) is connected") }
                text = "the plugin at \(path) has exited"
            } catch let error as PluginError {
                text = "the plugin at \(path) was disconnected: \(error)"
            } catch {
                text = "no plugin is listening at \(path)"
            }
            text += "; this node produces no blocks without it"
            if text != last, !Task.isCancelled { report(text) }
            last = text
            try? await Task.sleep(for: Self.pause)
        }
    }

    private func serve(_ connected: () -> Void) async throws {
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connect(unixDomainSocketPath: path) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
                }
            }
        connected()
        guard let consensus = external else { return try await ConsensusLineSession(service: service).run(on: channel) }
        let events = service.events(of: EthNode.self)
        try await channel.executeThenClose { inbound, outbound in
            try await Self.write(.attached(consensus), to: outbound)
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await tellHeads(events, to: outbound) }
                group.addTask { try await carryOut(inbound, outbound, for: consensus) }
                // Whichever ends first ends the other.
                defer { group.cancelAll() }
                try await group.next()
            }
        }
    }

    private static func write(_ frame: ConsensusFrame, to writer: Writer) async throws {
        try await writer.write(ByteBuffer(bytes: frame.bytes))
    }

    /// Tells the program of the head, now and each time that it changes.
    private func tellHeads(_ events: AsyncStream<EthNodeEvent>, to writer: Writer) async throws {
        var last = try await tellHead(after: nil, to: writer)
        for await event in events {
            switch event {
            case .newHead, .syncStarted, .syncFinished: last = try await tellHead(after: last, to: writer)
            default: break
            }
        }
    }

    private func tellHead(after last: ChainStatus?, to writer: Writer) async throws -> ChainStatus? {
        guard let status = try await service.snapshot.chain?.status else { return last }
        let isSyncing = status.sync != nil
        if status.head.hash != last?.head.hash || isSyncing != (last?.sync != nil) {
            try await Self.write(.head(status.head, isSyncing: isSyncing), to: writer)
        }
        return status
    }

    /// Carries out the program's requests, one after the other.
    private func carryOut(
        _ inbound: NIOAsyncChannelInboundStream<ByteBuffer>, _ writer: Writer, for consensus: External
    ) async throws {
        var frames = SidecarFrames(maxBytes: Self.maxFrameBytes)
        do {
            for try await piece in inbound {
                frames.append(Array(piece.readableBytesView)[...])
                while let frame = try frames.next() {
                    let request = try ConsensusOrder.request(frame, for: consensus)
                    guard let response = try await service.request(request) else { continue }
                    try await Self.write(.response(response), to: writer)
                }
            }
        } catch let error as SidecarError {
            try await refuse(.broken("\(error)"), writer)
        } catch let error as PluginError {
            try await refuse(error, writer)
        }
    }

    private func refuse(_ error: PluginError, _ writer: Writer) async throws {
        try await Self.write(.refused("\(error)"), to: writer)
        throw error
    }
}
