import ArgumentParser
import StarlingCluster
import StarlingCommandSupport
import StarlingFiles
import StarlingNodeCommands

/// The options of `starling node` that a cluster passes to its nodes.
struct PassedNodeOptions {
    let arguments: [String]

    /// Validates the options, so that an invalid one is reported before any node starts.
    func validate() throws {
        guard !arguments.isEmpty else { return }
        let names = ArgumentToken.tokenize(arguments).filter { $0.longName != nil }.map(\.name)
        if let own = names.first(where: ClusterOptions.ownOptions.contains) {
            let remedy =
                OptionTable(ClusterCommand.self).entry(longName: String(own.dropFirst(2))) == nil
                ? "" : "; put it before the --"
            throw ValidationError("\(own) can't be used after --, because the cluster sets it for each node\(remedy)")
        }
        do {
            _ = try NodeCommand.parse(arguments)
        } catch {
            throw ValidationError("invalid options after --: \(NodeCommand.message(for: error))")
        }
    }

    /// Refuses a path that all nodes would write to.
    func checkSharedPaths(nodes: Int?) throws {
        guard nodes != 1, !arguments.isEmpty else { return }
        let node = try NodeCommand.parse(arguments)
        let shared =
            node.http.ipcpath.contains("/") ? "--ipcpath" : node.recording.file?.first == "/" ? "--record" : nil
        guard let shared else { return }
        throw ValidationError(
            "\(shared): all nodes would share this path; use a file name, which is in each node's directory")
    }

    /// Resolves the paths in node options, because the nodes run in the supervisor's working directory.
    func withAbsolutePaths() -> [String] {
        let table = OptionTable(NodeCommand.self)
        func resolved(_ value: String, of name: String) -> String {
            guard name.hasPrefix("--"), !value.isEmpty,
                let option = table.entry(longName: String(name.dropFirst(2)))?.option
            else { return value }
            if option.valueName.hasSuffix("@path"), let at = value.firstIndex(of: "@") {
                return value[...at] + UserPath(String(value[at...].dropFirst())).absolute
            }
            // A recording and the bare name of a socket are relative to the node's data directory.
            guard option.isPath, option.name != "record", option.name != "ipcpath" || value.contains("/") else {
                return value
            }
            return UserPath(value).absolute
        }
        return zip([""] + arguments, arguments).map { previous, word in
            let token = ArgumentToken(word)
            guard token.longName != nil, let value = token.nonEmptyValue else { return resolved(word, of: previous) }
            return token.name + "=" + resolved(value, of: token.name)
        }
    }

    /// Copies the arguments, and the settings among them that the cluster must know.
    func apply(to options: inout ClusterOptions) throws {
        options.nodeOptions = arguments
        let node: NodeCommand = try NodeCommand.parse(options.nodeOptions)
        options.applications = node.network.applications.names
        options.baseTorrentPort = node.usesTorrents ? Int(node.torrent.port ?? 0) : nil
        options.dhtBootstrap = HTTPOptions.list(node.torrent.bootstrap ?? "")
        let ports = [
            "--browser.port": node.transports.browserPort, "--metrics.port": node.metrics.ownPort?.port,
            "--ws.port": node.webSocket.chosenPort,
        ]
        options.countedPorts = ports.compactMapValues { $0 == 0 ? nil : $0.map(Int.init) }
    }
}
