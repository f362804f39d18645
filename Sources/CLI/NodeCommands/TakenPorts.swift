import StarlingEthRuntime
import StarlingHTTP
import StarlingRuntime

/// A port that a node listens on, with the option that sets it.
struct ChosenPort: Hashable {
    /// With its dashes: `--http.port`.
    let option: String
    let port: UInt16
    var isUDP = false
}

/// The error for ports that are in use. It lists all of them with their options, and suggests free ones.
struct TakenPorts: Error, CustomStringConvertible {
    let description: String

    /// Converts a "port in use" error to `TakenPorts`, and returns any other error unchanged.
    static func named(_ error: any Error, among chosen: [ChosenPort]) -> any Error {
        Self(error, among: chosen) ?? error
    }

    /// - Parameters:
    ///   - error: why the start has failed.
    ///   - chosen: the ports of the node, in the order in which it opens them.
    /// - Returns: nil unless the error says that one of these ports is in use.
    init?(_ error: any Error, among chosen: [ChosenPort], isFree: (ChosenPort) -> Bool = Self.isFree) {
        let taken: UInt16
        switch error {
        case NodeServiceError.bind(.portInUse(_, _, let port)): taken = port
        case RPCServerError.portInUse(_, let port): taken = UInt16(clamping: port)
        default: return nil
        }
        for isUDP in [false, true] {
            let names = chosen.filter { $0.port == taken && $0.isUDP == isUDP }.map(\.option)
            if names.count > 1 {
                self.init(description: "\(names[0]) and \(names[1]) are both \(taken): give each its own port")
                return
            }
        }
        var options: [ChosenPort] = []
        // The earlier ports are skipped, because the node has bound them successfully.
        for port in chosen.drop(while: { $0.port != taken })
        where port.port != 0 && (port.port == taken || !isFree(port)) {
            // TCP and UDP often have one option.
            if !options.contains(where: { $0.option == port.option }) { options.append(port) }
        }
        guard !options.isEmpty else { return nil }
        self.init(options, avoiding: Set(chosen.map(\.port)), isFree)
    }

    private init(description: String) { self.description = description }

    private init(_ taken: [ChosenPort], avoiding chosen: Set<UInt16>, _ isFree: (ChosenPort) -> Bool) {
        var used = chosen
        var advice: [String] = []
        for port in taken {
            let near = (port.port...max(port.port, .max - 1)).dropFirst().prefix(100)
            let free = near.first { candidate in
                let other = ChosenPort(option: port.option, port: candidate, isUDP: port.isUDP)
                return !used.contains(candidate) && isFree(other)
            }
            used.formUnion([free].compactMap(\.self))
            advice.append("\(port.option) \(free.map { "\($0)" } ?? "PORT")")
        }
        let names = taken.map { "\($0.option) \($0.port)" }
        let list =
            names.count == 1 ? names[0] : names.dropLast().joined(separator: ", ") + " and " + names[names.count - 1]
        description =
            "\(list) \(names.count == 1 ? "is" : "are") in use, perhaps by another node: stop that node, or choose another port with "
            + advice.joined(separator: " ")
    }

    private static func isFree(_ port: ChosenPort) -> Bool { FreePorts.isFree(port.port, isUDP: port.isUDP) }
}
