public import ServiceLifecycle
import StarlingEthNode
public import StarlingEthRPC
import StarlingJSONRPC
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO
import StarlingStorage
public import Tracing

/// Exports a node's activity as swift-distributed-tracing spans: one for each new block from arrival to import, each
/// sync, and each JSON-RPC call.
public struct NodeSpans: Service {
    private let node: RunningNode
    private let tracer: any Tracer

    /// - Parameter tracer: the tracing backend; by default, the one passed to `InstrumentationSystem.bootstrap`.
    public init(_ node: RunningNode, to tracer: any Tracer = InstrumentationSystem.tracer) {
        (self.node, self.tracer) = (node, tracer)
    }

    /// Emits spans until the service group shuts down, the task is cancelled, or the node stops.
    public func run() async {
        let (tracer, events, calls) = (tracer, node.service.events(of: EthNode.self), node.clients.follow())
        await cancelWhenGracefulShutdown {
            await withTaskGroup { group in
                group.addTask {
                    for await call in calls { Self.note(call, tracer) }
                }
                var spans = ChainSpans(tracer: tracer)
                for await event in events { spans.note(event) }
                spans.end()
                group.cancelAll()
            }
        }
    }

    private static func note(_ call: ClientCall, _ tracer: any Tracer) {
        let now = DefaultTracerClock.now.nanosecondsSinceEpoch
        func time(_ instant: ContinuousClock.Instant) -> DefaultTracerClock.Timestamp {
            let age = UInt64(clamping: instant.duration(to: .now).nanoseconds)
            return DefaultTracerClock.Timestamp(nanosecondsSinceEpoch: now - min(now, age))
        }
        let span = tracer.startSpan(call.method, context: .topLevel, ofKind: .server, at: time(call.start))
        span.attributes["rpc.system"] = "jsonrpc"
        span.attributes["rpc.method"] = call.method
        if call.isError { span.setStatus(SpanStatus(code: .error)) }
        span.end(at: time(call.end))
    }
}

/// The open spans for block imports and sync.
private struct ChainSpans {
    /// The maximum number of open block spans. Beyond it the oldest is ended, which only happens if many blocks are
    /// never imported.
    private static let maxBlocks = 64

    let tracer: any Tracer
    /// The blocks that await import, in order of arrival.
    private var blocks: [(number: UInt64, hash: Hash32, span: any Span)] = []
    private var sync: (any Span)?

    init(tracer: any Tracer) { self.tracer = tracer }

    mutating func note(_ event: EthNodeEvent) {
        switch event {
        case .blockArrived(let hash, let number, _, _):
            guard !blocks.contains(where: { $0.hash == hash }) else { return }
            if blocks.count == Self.maxBlocks { blocks.removeFirst().span.end() }
            let span = tracer.startSpan("import block", context: .topLevel)
            span.attributes["block.number"] = Int64(clamping: number)
            span.attributes["block.hash"] = "\(hash)"
            blocks.append((number, hash, span))
        case .blockRejected(_, let hash, let why):
            for block in blocks where block.hash == hash {
                block.span.setStatus(SpanStatus(code: .error, message: why))
                block.span.end()
            }
            blocks.removeAll { $0.hash == hash }
        case .newHead(let head, _):
            // Blocks up to this height are either imported or on other branches, so their spans end.
            for block in blocks where block.number <= head.number { block.span.end() }
            blocks.removeAll { $0.number <= head.number }
        case .syncStarted(let target):
            sync?.end()
            sync = tracer.startSpan("sync", context: .topLevel)
            sync?.attributes["block.number"] = Int64(clamping: target)
        case .syncProgress(let phase): sync?.addEvent(SpanEvent(name: "\(phase)"))
        case .syncFinished:
            sync?.end()
            sync = nil
        default: break
        }
    }

    mutating func end() {
        for block in blocks { block.span.end() }
        sync?.end()
        (blocks, sync) = ([], nil)
    }
}
