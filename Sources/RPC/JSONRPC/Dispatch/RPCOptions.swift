import StarlingFiles
package import StarlingHTTP

/// The methods that an RPC server enables, and the limits that it imposes on clients.
public struct RPCOptions: Sendable {
    /// The enabled namespaces, each with all of its methods, and single methods.
    ///
    /// Nil for the default: if the server listens on a loopback address, all methods that don't change the node;
    /// otherwise those of ``RPCMethod/openNamespaces``.
    public var namespaces: [String]?
    /// Whether the port refuses all control methods, whatever `namespaces` and a token allow.
    package var isReadOnly: Bool = false
    /// Host names that requests may be addressed to; `*` allows all. IP addresses are always allowed.
    ///
    /// This keeps out web pages whose host name resolves to this machine (DNS rebinding).
    public var allowedHosts = ["localhost"]
    /// Allowed CORS origins, for example `https://example.org`; `*` allows all.
    public var allowedOrigins: [String] = []
    /// Whether `GET /metrics` is answered.
    public var servesMetrics = false
    /// Maximum size of a request's body in bytes.
    public var maxBodyBytes = 5 * 1024 * 1024
    /// Maximum number of calls in a batch.
    public var maxBatchCount = 1000
    /// Maximum size of the responses to a batch in bytes. The last response may exceed it; the calls after that one get
    /// an error.
    ///
    /// It also limits the size of a trace. The traces of a whole block may have this size for every 25 million gas that
    /// the block uses, rounded up, and at most eight times this size.
    public var maxResponseBytes = 25_000_000
    /// Maximum number of open connections. To admit another client, the server picks the IP address with the most
    /// connections, and closes the one on which it has waited longest for a complete request.
    ///
    /// The default is 1,024, or a quarter of the process's file descriptor limit if that is less, because peers and the
    /// database need the rest.
    public var maxConnections = max(1, min(1024, FileDescriptors.limit / 4))
    /// Maximum memory in bytes for unanswered requests and unsent responses, over all connections. It should be at
    /// least the sum of `maxBodyBytes` and `maxResponseBytes`.
    ///
    /// The default holds the logs of a full block at a gas limit of 200 million, also as notifications.
    public var maxHeldBytes: Int = 256 << 20
    /// Maximum time without a request, after which a connection is closed.
    public var idleTimeout = Duration.seconds(120)
    /// Maximum time from the first byte of a request to the end of its head.
    public var headTimeout = Duration.seconds(5)
    /// Maximum time from the end of a request's head to the end of its body.
    public var bodyTimeout = Duration.seconds(10)
    /// Time that a client has to receive a response, in addition to the response's size divided by `minResponseRate`.
    public var responseTimeout = Duration.seconds(10)
    /// Minimum rate in bytes per second at which a client must receive a response.
    public var minResponseRate = 64 * 1024
    /// Maximum size of a subscriber's unread notifications in bytes, besides the notifications of two blocks.
    /// A slower reader loses its connection.
    package var maxBacklogBytes = 4 << 20
    /// Maximum gas of `eth_call` and similar methods, whose gas nobody pays for; 0 for no limit.
    /// The default covers the largest contract of Amsterdam, which costs 101 million gas.
    package var gasCap: UInt64 = 200_000_000
    /// Maximum execution time of a call on the built-in EVM; zero for no limit.
    package var callTime = Duration.seconds(5)
    /// The thread count and the time limit of each kind of `Work`.
    package var work = WorkLimits()
    /// Number of threads for small database reads. Scans and contract calls have their own threads.
    public var workerThreads: Int {
        get { work.lookups.threads }
        set { work.lookups.threads = newValue }
    }

    /// Creates the default options.
    public init() {}

    /// `work`, with the time limit of contract calls raised to twice `callTime`, or to a day if that is unlimited.
    package var workLimits: WorkLimits {
        var limits = work
        limits.contracts.time = max(limits.contracts.time, callTime > .zero ? callTime * 2 : .seconds(86_400))
        return limits
    }

    /// The limits of the HTTP server.
    package var httpLimits: HTTPListener.Limits {
        let progress: RequestProgress.Limits = RequestProgress.Limits(
            idle: idleTimeout, head: headTimeout, body: bodyTimeout, writing: responseTimeout,
            bytesPerSecond: max(1, minResponseRate))
        return HTTPListener.Limits(maxConnections: maxConnections, maxHeldBytes: maxHeldBytes, progress: progress)
    }
}
