import EthNode
import NodeNIO
public import NodeRPC
import Primitives
import SansIO
public import ServiceLifecycle
import Storage
public import Tracing

/// Makes spans of what a node does, for swift-distributed-tracing: the way of each new block from its arrival to its import, each
/// sync, and each call of a client.
public struct NodeSpans: Service {
    private let node: RunningNode
    private let tracer: any Tracer

    /// - Parameter tracer: who gets the spans; by default, whoever the program has passed to `InstrumentationSystem.bootstrap`.
    public init(_ node: RunningNode, to tracer: any Tracer = InstrumentationSystem.tracer) {
        (self.node, self.tracer) = (node, tracer)
    }

    /// Works until its group shuts down, its task is cancelled, or the node has stopped.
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

/// The spans of a chain that haven't ended.
private struct ChainSpans {
    /// More blocks than this don't arrive before one is imported, unless many are never imported.
    private static let maxBlocks = 64

    let tracer: any Tracer
    /// In the order of their arrival.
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
            // Those below it that haven't become the head are on other branches.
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
