import Foundation
package import StarlingEthRuntime
import StarlingFiles

/// The reason why a cluster can't be started, or why a command failed. The description is a sentence that says what
/// to do.
package enum ClusterError: Error, CustomStringConvertible {
    /// A directory or file can't be used. In all cases with a single string, except `spawn` and `allEnded`, that string
    /// is the whole description.
    case folder(String)
    /// Another cluster is running in the directory.
    case inUse(folder: String)
    /// The directory has a cluster that was created with a different value of an option.
    case otherCluster(folder: String, option: String, has: String, wanted: String)
    /// The requested ports overlap or are out of range.
    case ports(String)
    /// A port can't be opened.
    case portRefused(FreePorts.Refusal, UInt16, node: String, side: String, option: String)
    /// No free range of this many ports was found.
    case noPorts(Int)
    /// The topology is impossible with this number of nodes.
    case topology(String)
    /// Some options are invalid, or exclude each other.
    case options(String)
    /// A node's process can't be started.
    case spawn(String)
    /// All nodes have exited. The string describes the exit of the first node.
    case allEnded(String)
    /// Some nodes were dead when the cluster reached its goal or finished starting. Each string describes one exit.
    case died([String])
    /// Some nodes failed while stopping. Each string describes one exit.
    case badEnds([String])
    /// A node didn't respond on JSON-RPC in time.
    case notUp(name: String, seconds: Double, log: String)
    /// Not every node had the block in time.
    case untilBlock(UInt64, seconds: Double, why: String)
    /// Not every node had the number of peers in time.
    case untilPeered(Int, seconds: Double, why: String)
    /// The nodes have different blocks with this number.
    case differentHashes(UInt64, [String])
    /// A command to a running cluster failed.
    case control(String)

    package var description: String {
        switch self {
        case .folder(let text), .ports(let text), .topology(let text), .options(let text), .control(let text): text
        case .inUse(let folder):
            "a cluster is already running in \(folder): see '\(ProgramName.invoked) cluster status --datadir \(folder)', or use another "
                + "--datadir"
        case .otherCluster(let folder, let option, let has, let wanted):
            "\(folder) holds a cluster created with \(option) \(has), which can't be changed to \(option) \(wanted): "
                + "omit \(option), or use another --datadir"
        case .portRefused(let refusal, let port, let node, let side, let option):
            if case .other(let number) = refusal {
                "port \(port) of \(node) (\(side)) can't be opened: \(String(cString: strerror(number))); "
                    + "choose another one with \(option)"
            } else {
                "port \(port) of \(node) (\(side)) is in use: stop the process that listens on it "
                    + "(ss -tulnp 'sport = :\(port)'), or choose another one with \(option)"
            }
        case .noPorts(let count):
            "there are no \(count) consecutive free ports on 127.0.0.1; free some ports, or set --port and --http.port"
        case .spawn(let text): "a node could not be started: \(text)"
        case .allEnded(let first): "all nodes have exited: \(first)"
        case .died(let nodes): nodes.joined(separator: "\n")
        case .badEnds(let nodes): "not every node stopped cleanly: \(nodes.joined(separator: "; "))"
        case .notUp(let name, let seconds, let log):
            "\(name) did not respond on its JSON-RPC port within \(Int(seconds)) s; see \(log), or set a longer --timeout"
        case .untilBlock(let number, let seconds, let why):
            "not every node had block \(number) after \(Int(seconds)) s: \(why)"
        case .untilPeered(let count, let seconds, let why):
            "not every node had \(count) \(count == 1 ? "peer" : "peers") after \(Int(seconds)) s: \(why)"
        case .differentHashes(let number, let hashes):
            "the nodes disagree on block \(number): \(hashes.joined(separator: ", "))"
        }
    }
}
