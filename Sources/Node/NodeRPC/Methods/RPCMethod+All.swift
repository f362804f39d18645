import Primitives

extension RPCMethod {
    /// The built-in methods, grouped by namespace.
    public static let all: [RPCMethod] =
        web3 + net + ethNode + ethAccounts + ethChain + ethBlocks + ethTransactions + ethState + ethCalls + ethFees
        + ethSubscriptions + txpool + admin + debugRecords + debug + rpc + personal + testing + starling
        + ApplicationMethods.all + page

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
    ///   - names: the namespaces that the operator enables, with all of their methods; nil for the default.
    ///   - host: the address that the server listens on.
    ///   - methods: all methods that the server has.
    static func enabled(_ names: [String]?, on host: String, of methods: [RPCMethod] = all) -> [RPCMethod] {
        let isLoopback = host.lowercased() == "localhost" || IPAddress(host)?.isLoopback == true
        return methods.filter { method in
            if let names { return names.contains(String(method.namespace)) }
            return !method.changesNode && (isLoopback || openNamespaces.contains(String(method.namespace)))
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

    private static let tableHead = "| method | parameters | |\n|---|---|---|\n"

    private var row: String {
        let parameters = parameters.map { "`\($0)`" }.joined(separator: ", ")
        return "| `\(name)` | \(parameters) | \(summary)\(changesNode ? " Only with `--http.api`." : "") |\n"
    }

    private static let referenceHead = """
        # JSON-RPC

        The node answers JSON-RPC 2.0 over HTTP: `POST /` with `Content-Type: application/json`, one request or a batch. Names,
        parameters, results and errors are go-ethereum's, so that its wallets and libraries work. What differs:

        - With `--executor` (docs/guides/plugins.md), eth_call and eth_estimateGas ask that program. It knows neither overrides nor
          authorizations nor blobs. These, and the other methods that execute, need the node's own EVM.
        - Overrides with an unknown name are refused.
        - `pending` is the latest block, except in eth_getTransactionCount: the node builds no block of pending transactions.
        - `safe` and `finalized` are the newest blocks that the consensus has declared so. Without such a block they are error -39001
          ("safe block not found"). This is always the case with Clique, which has no finality.
        - Transactions from eth_sendRawTransaction are kept in DATADIR/transactions until they are in a block, so that they survive a
          restart.
        - `eth_syncing` has `stages` too: how far headers, bodies, receipts, access lists and the state are, with rate and remaining
          time.
        - `debug_verbosity` and `debug_vmodule` change what is logged while the node runs (docs/guides/monitoring.md).
        - Blocks have a `totalDifficulty` only where it decides which chain counts: on chains that proof of stake never takes over.
        - The state can be read for the last 8,192 blocks, or as many as `--state-history` says, and proved for the last 128. For
          others, error -32000 says which blocks have one. With `--state-history all` from the first block on, the node is an archive: each
          read takes one look-up more for 64 blocks below the head. eth_simulateV1 needs one of the last 8,192 blocks.
        - `latest` is never answered with an older block's state. Without an executor, the state comes from peers (`--sync snap`) and
          follows the blocks where they have access lists (from Amsterdam on). Calls wait for it up to 2 seconds after a new head.
        - Subscriptions, filters to poll, WebSocket and IPC: docs/reference/subscriptions.md.

        ## Who may call what

        On a loopback address, all methods that don't change the node are enabled; otherwise only `web3`, `net`, `eth`, `txpool` and
        `rpc`, which tell nothing about peers. `--http.api eth,net,admin` enables exactly these namespaces, with all of their methods.
        Methods that change the node are only enabled this way, because every program on the machine can reach the port, and whoever
        chooses a node's peers decides what it sees. A method that exists and isn't enabled is error -32601, whose text names the
        option.

        The consensus has methods of its own, in a namespace with its name; Testnet/README.md lists them. Programs that run a node with
        `import Starling` can add methods (`RPCMethod`) and metrics (`namedMetrics`).

        ## web3.py and eth-ape

        Blocks of Clique and QBFT have more extra data than web3.py accepts by default. Its proof-of-authority middleware is needed
        once:

            from web3 import Web3
            from web3.middleware import ExtraDataToPOAMiddleware
            w3 = Web3(Web3.HTTPProvider("http://127.0.0.1:8545"))
            w3.middleware_onion.inject(ExtraDataToPOAMiddleware, layer=0)

        eth-ape needs it too, as `provider.web3.middleware_onion`, and the plain URL as its network: under `ethereum:local` it signs for
        chain id 1337.

        ## Consensus clients

        On a chain whose blocks a beacon chain decides, a consensus client connects to a port of its own (`--engine-port`, 8551) with
        go-ethereum's Engine API over HTTP and the secret in DATADIR/jwtsecret (`--jwt-secret`). Its blocks are stored as they are, and
        only what is missing below them is downloaded. The node executes each payload, which is `VALID` or `INVALID` then. Until it has
        the state, which comes from peers at first, the answer is `SYNCING` or `ACCEPTED`, and the client stays in optimistic mode. A
        payload that the node builds is ready at once without transactions, and gets better for 12 seconds, or until it is fetched.

        - If a downloaded block is invalid, its descendants up to 65,536 blocks above it are `INVALID` too, with `latestValidHash`.
        - A `forkchoiceUpdated` that fails with -38002 changes nothing.
        - Built blocks move the gas limit towards `targetGasLimit` of the payload attributes, or else towards `--miner.gaslimit`. Without
          either, they keep the network's limit, or raise it to 30 million.
        - The state of one side branch stays in memory, up to 500,000 trie nodes and values. Beyond that, or on a further branch, each payload
          takes time in proportion to the length of its branch.

        ## Limits

        - Calls that read little, long searches and large results, and calls of contracts have threads of their own, so none waits for
          another kind; metrics and health wait for none. Clients take turns, by address.
        - A call takes 10 seconds at most if it reads little, otherwise 30, waiting included; then it ends with error -32002. If the
          waiting calls hold more than 64 MB, the largest of the client with the most is refused with error -32005.
        - When a client closes its connection, its calls end, and the rest of its batch isn't begun.
        - The calls of a batch are made in order. Up to 512 calls of eth_sendRawTransaction in a row are checked and written to the journal
          together, each with the response that it would have alone. So batches are the fastest way to send transactions.
        - A call that executes may use 50 million gas (`--rpc.gascap`) and 5 seconds of the EVM (`--rpc.evmtimeout`), a trace 5 seconds
          for each transaction. Two such calls run at once, one of each client, and only with the time that the node itself leaves.
        - eth_getLogs gives up to 20,000 logs; its results, traces and simulations have 25 MB at most. It finds blocks by an index of their
          bloom filters, which the first call over a range of blocks makes and stores; that call reads each header once.
        - `Host` must be an address or a name of `--http.vhosts` (`localhost` by default), with or without a port; any other is answered
          with 403, none or two of them with 400. Methods of HTTP other than `POST`, `GET`, `HEAD` and `OPTIONS` are answered with 405.
        - At most 1,024 connections are open, or a quarter of the process's file descriptors (`ulimit -Hn`). For each further one, the
          longest idle connection is closed, among those of the address with the most.
        - A request's head must be complete 5 seconds after its first byte, its body 10 seconds after the head. An idle connection is
          closed after 2 minutes.

        ## What isn't there

        Of execution-apis and of go-ethereum's namespaces `eth`, `net`, `web3`, `txpool`, `debug`, `admin` and `clique`, these are missing:

        | methods | why, and what to use |
        |---|---|
        | `eth_resend`, `eth_pendingTransactions` | The node holds no keys. Wallets sign. |
        | `debug_preimage`, `debug_accountRange`, `debug_dumpBlock`, `debug_getModifiedAccounts…` | The state has hashes of addresses, not these themselves. The prestateTracer with `diffMode` names what a block changes. |
        | `debug_traceBadBlock`, `debug_replayBadBlock` | debug_traceBlock takes the `rlp` that debug_getBadBlocks gives. |
        | `admin_subscribe` and `debug_subscribe` | starling_peerEvents has the newest decisions about peers. Trace a chain block by block. |
        | `debug_executionWitness` | Proofs come from eth_getProof. |
        | `debug_getAccessibleState`, `debug_…TrieFlushInterval` | eth_capabilities says which states there are; each block's is on disk at once. |
        | `debug_db…`, `debug_chaindb…`, `admin_exportChain`, `admin_importChain`, traces from and to files | No client reads or writes files of the node. `starling db` does, on a stopped node. |
        | `debug_memStats`, `debug_stacks`, `debug_cpuProfile` and others of Go's runtime | `/metrics` has memory and CPU time. |
        | `admin_startHTTP`, `admin_stopHTTP`, `admin_startWS`, `admin_stopWS` | Ports are opened by options. |
        | `engine_newPayloadV6`, `engine_forkchoiceUpdatedV5`, `engine_getInclusionListV1` | They belong to Bogota, whose rules aren't final. |
        | `engine_exchangeTransitionConfigurationV1` | Since Cancun, consensus clients don't call it. |

        ## Traces

        The methods debug_trace… execute a block again, so the state of its parent must be there: the last 8,192 blocks have one, or
        as many as `--state-history` says. Without a `tracer` they show each instruction (`enableMemory`, `disableStack`,
        `disableStorage`, `enableReturnData`, `limit`). The tracers are go-ethereum's, with their `tracerConfig`:

        | tracer | shows | options |
        |---|---|---|
        | `callTracer` | the calls, each with those that it makes | `onlyTopCall`, `withLog` |
        | `prestateTracer` | accounts and slots before the transaction, or what it changes | `diffMode`, `disableCode`, `disableStorage`, `includeEmpty` |
        | `4byteTracer` | how often each function is called | |

        `timeout` (`"10s"`) changes the time for each transaction. On an address that other machines can reach, they need
        `--http.api eth,debug`.

        ## Pages for people and monitoring

        - `GET /` shows the node and its chain in a browser, with peers and addresses only if `admin_peers` and `admin_nodeInfo` are
          enabled. What it shows is in the address, so it can be sent to others. Without scripts it is the node at a glance.
        - `GET /health` has status 200 if the node has peers, a recent head, free disk space and no stalled local transaction
          (docs/guides/transactions.md). Otherwise it has 503, and the `reasons` as JSON. `?min_peers=3&max_head_age=30&max_stalled=10` sets
          the thresholds. `min_peers` defaults to 1, or 0 on a validator, and `max_stalled` to 0. `max_head_age` is in seconds, and
          defaults to ten block periods, at least 60; with period 0 it is unlimited.
        - `GET /metrics`, with `--metrics`, is in Prometheus' text format; `/debug/metrics/prometheus` is the same. docs/guides/monitoring.md says
          how to have it on a port of its own, and what is in it.

        ## Methods

        Parameters with `?` are optional. `block` is a number, a tag (`latest`, `earliest`, `pending`, `safe`, `finalized`), a block
        hash, or an object as in EIP-1898. This page is generated from the tables in `Sources/Node/NodeRPC/Methods`, by the test
        `ReferenceTests` with `STARLING_REGENERATE=1`.

        """
}
