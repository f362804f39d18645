import StarlingDevChain
import StarlingEngineAPI
import StarlingEthRPC
public import StarlingJSONRPC
import StarlingMonitoring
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

    static let tableHead = "| Method | Parameters | Description |\n|---|---|---|\n"

    var row: String {
        let parameters = parameters.map { "`\($0)`" }.joined(separator: ", ")
        let access =
            changesNode ? " Must be enabled with `--http.api`." : isControl ? " Not for read-only clients." : ""
        return "| `\(name)` | \(parameters) | \(summary)\(access) |\n"
    }
}
