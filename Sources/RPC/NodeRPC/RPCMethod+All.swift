import StarlingDevChain
import StarlingEngineAPI
import StarlingEthRPC
public import StarlingJSONRPC
import StarlingMonitoring
import StarlingPrimitives
import StarlingTraceRPC

extension RPCMethod {
    /// The built-in methods, grouped by namespace.
    public static let all: [RPCMethod] =
        web3 + net + ethNode + ethAccounts + ethChain + ethBlocks + ethTransactions + ethState + ethCalls + ethFees
        + ethSubscriptions + txpool + admin + messageTraces + debugRecords + debug + trace + rpc + personal + testing
        + starling
        + ApplicationMethods.all + page

    /// The methods on the port of the Engine API: its own, and those of `eth` that the specification names.
    static let enginePort =
        engine + all.filter { engineNeighbours.contains($0.name) } + [SyncingMethod.method(reportsBackfill: false)]

    /// execution-apis, src/engine/common.md, "Underlying protocol".
    private static let engineNeighbours: Set = [
        "eth_blockNumber", "eth_call", "eth_chainId", "eth_getBlockByHash", "eth_getBlockByNumber", "eth_getCode",
        "eth_getLogs", "eth_sendRawTransaction",
    ]

    /// The built-in namespaces, in the order of `all`.
    public static let namespaces: [String] = all.reduce(into: []) { names, method in
        if names.last != String(method.namespace) { names.append(String(method.namespace)) }
    }

    /// The namespaces that wallets use: enabled by default if the server listens on an address that other machines can
    /// reach.
    public static let openNamespaces = ["web3", "net", "eth", "txpool", "rpc"]

    /// The enabled methods of a server.
    ///
    /// - Parameters:
    ///   - names: the namespaces that the operator enables, and single methods; nil for the default.
    ///   - host: the address that the server listens on.
    ///   - methods: all methods that the server has.
    static func enabled(_ names: [String]?, on host: String, of methods: [RPCMethod] = all) -> [RPCMethod] {
        let isLoopback = RPCServer.isLoopback(host)
        return methods.filter { method in
            if let names { return names.contains(String(method.namespace)) || names.contains(method.name) }
            return !method.changesNode
                && (isLoopback || method.servesBlobs || openNamespaces.contains(String(method.namespace)))
        }
    }

    /// The content of `docs/reference/rpc.md`.
    package static var reference: String { referenceHead + "\n" + tableHead + all.map(\.row).joined() }

    /// A reference of methods as Markdown: a heading and a table for each namespace.
    ///
    /// - Parameter methods: grouped by namespace.
    public static func reference(of methods: [RPCMethod]) -> String {
        var text = ""
        var namespace: Substring = ""
        for method in methods {
            if method.namespace != namespace {
                namespace = method.namespace
                text += "\n## \(namespace)\n\n" + tableHead
            }
            text += method.row
        }
        return text
    }

    private static let tableHead = "| Method | Parameters | Description |\n|---|---|---|\n"

    private var row: String {
        let parameters = parameters.map { "`\($0)`" }.joined(separator: ", ")
        let access =
            changesNode ? " Must be enabled with `--http.api`." : isControl ? " Not for read-only clients." : ""
        return "| `\(name)` | \(parameters) | \(summary)\(access) |\n"
    }
}

/// The part of `docs/reference/rpc.md` that precedes the method table.
private let referenceHead: String = """
    # JSON-RPC

    Starling serves the Ethereum JSON-RPC API, by default at `http://127.0.0.1:8545`. Method names, parameters, results and errors
    follow go-ethereum, so existing wallets and libraries work. Send a JSON-RPC 2.0 request, or a batch of them, to `POST /`:

        $ curl -H 'Content-Type: application/json' http://127.0.0.1:8545 \\
            -d '{"jsonrpc":"2.0","id":1,"method":"eth_blockNumber","params":[]}'
        {"jsonrpc":"2.0","id":1,"result":"0x0"}

    For WebSocket, IPC and polling filters, see [Subscriptions](subscriptions.md). All built-in methods are listed under [Methods](#methods).

    ## Namespaces

    | Configuration | Enabled methods |
    |---|---|
    | Listening on loopback (the default) | All methods except those that administer the node, such as `admin_addPeer` and `debug_setHead` |
    | Listening on any other address | Only the namespaces `web3`, `net`, `eth`, `txpool` and `rpc`, which reveal no details about peers |
    | `--http.api eth,net,admin` | Exactly the listed namespaces, with all of their methods |
    | `--http.api eth,debug_traceCall` | A namespace, and a single method |
    | `--rpc.readonly`, or a read-only token | The same without [control methods](../guides/shared-rpc.md#read-only-access) |

    Administrative methods are disabled even on loopback until you list their namespace in `--http.api`. The reason is that any local process
    can reach the port. Such a process could replace the node's peers, and so control the node's view of the chain. Calling a disabled method
    returns error -32601, with a message that names the option.

    Each consensus engine adds its own namespace, such as `clique` or `qbft`; see the [testnet guide](../../Testnet/README.md). A Swift
    program that embeds a node with `import Starling` can add methods (`RPCMethod`) and metrics (`namedMetrics`).

    ## Differences from go-ethereum

    ### Blocks and history

    - In `eth_call`, `eth_estimateGas`, `eth_createAccessList` and traced calls, `pending` is the context of the next block, without
      the pool's transactions. In other methods, and with an external executor, `pending` means `latest`, except that
      `eth_getTransactionCount` counts pooled transactions and `eth_getHeaderByNumber` returns null. `starling dev` has a [real pending block](../guides/dev-node.md#the-pending-block).
    - `safe` and `finalized` are set by the consensus. Until the consensus has set a tag, a request for that tag returns error -39001
      (`safe block not found`). Clique has no finality, so on a Clique chain these requests always fail.
    - Blocks include `totalDifficulty` only on chains that never switch to proof of stake, because total difficulty determines the fork choice
      only there.
    - A request for a pruned block returns error 4444. Its `data` gives the stored range, as `oldestBlock` and `newestBlock`.
    - During a backfill, looking up an unknown transaction fails with `transaction indexing is in progress`, unless it is pooled.
      Transactions in history that the node doesn't keep are null, and `earliest` is the first block after it.

    ### State

    - State is available for the last 8,192 blocks; `--state-history` changes this window. Proofs are available for the last 128
      blocks. A request for an older block returns error -32000 with the available range.
    - For an archive node, use `--state-history all` from the first block.
    - `eth_simulateV1` must start from one of the last 8,192 blocks.
    - `latest` never falls back to the state of an older block. This matters on a node that doesn't execute blocks. Such a node downloads its
      state (`--sync snap`), and updates the state from block access lists, which exist from Amsterdam on. The state can briefly lag behind a
      new head, so a call waits up to 2 seconds for the update.
    - An estimate at `latest` also accepts a fee that covers only the next block's base fee.
    - Unknown fields in state or block overrides are rejected.
    - With an [external executor](../guides/plugins.md) (`--executor`), `eth_call` and `eth_estimateGas` run in that plugin.
      These calls then can't use overrides, EIP-7702 authorizations or blobs. All other methods that execute code need the built-in EVM.

    ### Additions

    - Transactions submitted with `eth_sendRawTransaction` survive a power cut. They are journaled in `DATADIR/transactions` until mined.
    - `debug_verbosity` and `debug_vmodule` change [log levels](../guides/monitoring.md) at runtime.
    - `eth_syncing` adds the following fields when they apply.

    | Field | Description |
    |---|---|
    | `stage` | The current sync stage: `headers`, `bodies`, `state`, `execution` or `history` |
    | `pivotBlock` | The block whose state is being downloaded |
    | `waitingFor` | The cause of a stalled sync, and its remedy |
    | `stages` | Progress, rate and time remaining for headers, bodies, receipts, access lists and state |

    ## web3.py and eth-ape

    Clique and QBFT headers have more `extraData` than web3.py accepts by default. Add its proof-of-authority middleware:

        from web3 import Web3
        from web3.middleware import ExtraDataToPOAMiddleware
        w3 = Web3(Web3.HTTPProvider("http://127.0.0.1:8545"))
        w3.middleware_onion.inject(ExtraDataToPOAMiddleware, layer=0)

    In eth-ape, inject the same middleware into `provider.web3.middleware_onion`, and pass the node's URL as the network. Don't use
    `ethereum:local`, which signs transactions for chain id 1337.

    ## Consensus clients

    On proof-of-stake networks, a consensus client drives Starling through the Engine API. The API is served over HTTP on its own
    port (`--engine-port`, default 8551), and authenticated with the JWT secret in `DATADIR/jwtsecret` (`--jwt-secret`).

    Starling stores the payloads that it receives, and downloads only their missing ancestors. It executes each payload and responds
    with `VALID` or `INVALID`. During the initial state download it responds with `SYNCING` or `ACCEPTED`, and the consensus client
    stays in optimistic sync.

    - If a downloaded block is invalid, the node also responds to its descendants with `INVALID`, and sets `latestValidHash`. This applies to
      descendants up to 65,536 blocks above the invalid block.
    - A client that catches up may send up to 1,000 payloads before one `forkchoiceUpdated`. Their state is written as they arrive, so that
      call stays short. A JSON-RPC batch on this port may have 2,000 calls.
    - `newPayload` and `forkchoiceUpdated` calls run in the order of their arrival, even on different connections.
    - A `forkchoiceUpdated` call that fails with error -38002 has no effect.
    - Payload building starts with an empty payload, which is available immediately. The node keeps improving the payload for 12 seconds, or
      until the consensus client fetches it.
    - Each block that the node builds moves the gas limit towards a target. It is `targetGasLimit` in the payload attributes, which V4
      requires, or else `--miner.gaslimit`, or else the higher of the current gas limit and 30 million.
    - The node caches the state of one side branch (a non-canonical branch) in memory, up to 500,000 trie nodes and values. For a larger state
      or a second side branch, the node must first reapply the branch's state changes. The time to execute a payload is then proportional to
      the length of the branch.

    ## Traces

    The `debug_trace*` and `trace_*` methods re-execute a block, so they need the [state](#state) of its parent. On a non-loopback
    address, enable them with `--http.api eth,debug,trace --rpc.readonly`. `timeout` (such as `"10s"`) limits each transaction.

    Without a `tracer`, the result is an opcode trace, configured with `enableMemory`, `disableStack`, `disableStorage`,
    `enableReturnData` and `limit` (a number of steps). Supported go-ethereum tracers:

    | Tracer | Result | `tracerConfig` options |
    |---|---|---|
    | `callTracer` | The call tree | `onlyTopCall`, `withLog` |
    | `prestateTracer` | Accounts and storage before the transaction, or the state diff | `diffMode`, `disableCode`, `disableStorage`, `includeEmpty` |
    | `4byteTracer` | The number of calls per function selector | |
    | `flatCallTracer` | The calls as a flat list | `convertParityErrors`, `includePrecompiles` |
    | `muxTracer` | The results of several other tracers | Each tracer's name, with its options |

    The `trace_*` methods use Parity's format, which cryo, ethereum-etl and eth-ape read. `trace_filter` executes every block of its range,
    by default the whole chain, and fails if that exceeds the [duration of an EVM call](#limits). Unlike in `flatCallTracer`, the top call's
    `gas` excludes the intrinsic gas. `trace_get` and `trace_callMany` aren't supported.

    ## Dashboard, health and metrics

    `GET /` serves the dashboard, in which every view has a shareable URL. It shows peers and addresses only if `admin_peers` and
    `admin_nodeInfo` are enabled. Without JavaScript, it shows a status summary.

    `GET /metrics` serves Prometheus metrics if the node runs with `--metrics`. `/debug/metrics/prometheus` is an alias.
    [Monitoring](../guides/monitoring.md) describes the metrics and how to serve them on a separate port.

    `GET /health` returns status 200 if the node has peers, a recent head with its state, free disk space and no
    [stalled local transactions](../guides/transactions.md). Otherwise it returns 503 with a JSON list of `reasons`. Query parameters
    set the thresholds, for example `/health?min_peers=3&max_head_age=30&max_stalled=10`. The response names the `network` and `chainId`.
    With the Engine API, the check also fails after 60 seconds without a fork choice update from the consensus client.

    | Parameter | Default |
    |---|---|
    | `min_peers` | 1, or 0 on a node that signs blocks itself or is alone in its cluster |
    | `max_head_age` (seconds) | Ten block periods, at least 60, plus any idle part of the empty-block period; unlimited for period 0; 120 under proof of stake |
    | `max_stalled` | 0 |

    ## Limits

    The node sorts calls into four kinds: point reads (the latest state, receipts), other light reads, heavy reads (long searches and large
    results) and EVM calls. Each kind has its own worker threads and queue. Metrics and health checks share a separate thread.

    Clients [share the node's threads](../specs/connections.md#json-rpc-scheduling) fairly, and closing a connection cancels its calls.

    The calls in a batch run in order. Batches are the fastest way to submit transactions: up to 512 consecutive
    `eth_sendRawTransaction` calls are validated and journaled together, and each gets the same response as it would on its own.

    Logs and state history are indexed, so the cost of a read hardly depends on its block range or age. After a sync or an upgrade, the node
    builds the indexes in the background, and logs its progress. Meanwhile, answers are the same but slower.

    | Resource | Limit |
    |---|---|
    | Duration of a point read or other light read, including queueing | 10 seconds. A slower call fails with error -32002 |
    | Duration of an EVM call, including queueing | 30 seconds, or twice `--rpc.evmtimeout` if that is longer. A slower call fails with error -32002 |
    | Duration of any other call, including queueing | 30 seconds. A slower call fails with error -32002 |
    | Duration of a batch | 30 seconds, or twice `--rpc.evmtimeout` if that is longer. Calls that haven't started by then fail with error -32002 |
    | Size of a request | 5 MiB (`--rpc.max-request-size`). A larger request gets HTTP status 413, or WebSocket close code 1009 |
    | Memory of queued calls | 64 MB for each kind of call. Beyond that, calls fail with error -32005 |
    | Gas per call | 200 million (`--rpc.gascap`), which can occupy about 400 MB |
    | EVM time | 5 seconds per call (`--rpc.evmtimeout`); 5 seconds per transaction in a trace |
    | Logs per `eth_getLogs` call | 20,000, unless the query names one block |
    | Result size for logs, traces and simulations | 25 MB |
    | Result size for the logs of one block | 200 MB |
    | Result size for the traces of a stored block | 25 MB for every 25 million gas used, rounded up; at most 200 MB |
    | Memory of requests and unread responses | 256 MiB for all connections. Beyond that, the connection that holds the most is closed |
    | Result size for `eth_createAccessList` | 25 MB |
    | Gas of a block passed to `debug_traceBlock` | Twice its parent's gas limit, plus `--rpc.gascap` |
    | Gas cost of one MODEXP in a call or trace, divided by the exponent's length in bytes | 100 million |
    | Encoded EIP-712 data | 32 MiB. The members of a type must have unique names |
    | Consecutive combining marks in a JSON string | 30 |
    | Non-ASCII bytes in HTTP headers, except cookies | 1,024 |
    | Open connections | 1,024, or a quarter of the file descriptor limit (`ulimit -Hn`), whichever is lower |
    | Time to send a request | 5 seconds from the first byte for the headers, then 10 seconds for the body |
    | Idle connections | Closed after 2 minutes |
    | `Host` header | An IP address or a name in `--http.vhosts` (default `localhost`), with an optional port. Other names get status 403; a missing or repeated header gets 400 |
    | HTTP methods | `POST`, `GET`, `HEAD` and `OPTIONS`; others get status 405 |

    ## Unsupported methods

    Starling implements execution-apis and go-ethereum's `eth`, `net`, `web3`, `txpool`, `debug`, `admin` and `clique` namespaces,
    except for these methods:

    | Methods | Reason or alternative |
    |---|---|
    | `eth_resend`, `eth_pendingTransactions` | The node doesn't manage user keys. Sign transactions in a wallet. |
    | `debug_preimage`, `debug_accountRange`, `debug_dumpBlock`, `debug_getModifiedAccounts*` | The state is keyed by address hash, and preimages aren't stored. To list a block's changes, use `prestateTracer` with `diffMode`. |
    | `debug_traceBadBlock`, `debug_replayBadBlock` | Pass the `rlp` field from `debug_getBadBlocks` to `debug_traceBlock`. |
    | `admin_subscribe`, `debug_subscribe` | Poll `starling_peerEvents` for peer events, and trace a chain one block at a time. |
    | `debug_executionWitness` | Use `eth_getProof` for proofs. |
    | `debug_getAccessibleState`, `debug_*TrieFlushInterval` | `eth_capabilities` reports the available state. Each block's state is written to disk immediately. |
    | `debug_db*`, `debug_chaindb*`, `admin_exportChain`, `admin_importChain`, traces from or to files | RPC clients have no access to the node's files. Use `starling db` on a stopped node. |
    | `debug_memStats`, `debug_stacks`, `debug_cpuProfile` and other Go runtime methods | `/metrics` reports memory use and CPU time. |
    | `admin_startHTTP`, `admin_stopHTTP`, `admin_startWS`, `admin_stopWS` | Configure the ports with command-line options. |
    | `engine_newPayloadV6`, `engine_forkchoiceUpdatedV5`, `engine_getInclusionListV1` | They belong to the Bogota fork, whose specification isn't final. |
    | `engine_exchangeTransitionConfigurationV1` | Consensus clients stopped calling it with Cancun. |

    ## Methods

    Parameters marked `?` are optional. `block` is a block number, a tag (`latest`, `earliest`, `pending`, `safe`, `finalized`), a
    block hash or an EIP-1898 object.

    <!-- Generated from the method tables in Sources/RPC. To regenerate: STARLING_REGENERATE=1 swift test --filter ReferenceTests -->

    """
