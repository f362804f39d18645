import ArgumentParser
import Foundation
import StarlingCluster
import StarlingCommandSupport
import StarlingFaults
import StarlingFiles
import StarlingNodeCommands
import StarlingQUIC
import StarlingVirtualNetwork

/// The options of a cluster that make it more like a real network.
struct LaboratoryOptions: ParsableArguments {
    @Option(
        "regions", value: "names",
        help:
            "Comma-separated regions, assigned to the nodes round-robin. Links get the latency between their regions. One of: "
            + RegionTable.world.regions.map(\.name).joined(separator: ", ") + ".")
    var regions: String?

    @Option(
        "with", value: "geth=path",
        help:
            "Run go-ethereum alongside the nodes. With --consensus pos it is a validator; with Clique it follows, and "
            + "implies --fork london.")
    var with: String?

    @Option(
        "transport", value: "name",
        help: "Transport between the nodes. QUIC is experimental; mixed enables it on every second node.")
    var transport: ClusterTransport = .tcp

    func validate() throws {
        _ = try (links, geth)
        if transport != .tcp, let reason = QUICTransport.unavailability {
            throw ValidationError("--transport \(transport.rawValue): \(reason)")
        }
    }

    func apply(to options: inout ClusterOptions) throws {
        (options.links, options.geth, options.transport) = try (links, geth, transport)
    }

    private var links: LinkModel? {
        get throws {
            guard let regions else { return nil }
            var links = LinkModel(regions: .world, jitter: .zero)
            do throws(Misstatement) {
                try links.place(in: HTTPOptions.list(regions))
            } catch {
                throw ValidationError("--regions \(regions): \(error)")
            }
            return links
        }
    }

    private var geth: String? {
        get throws {
            guard let with else { return nil }
            guard with.hasPrefix("geth=") else {
                throw ValidationError("--with \(with): use geth=PATH; for other clients, see 'cluster join-info'")
            }
            let path = UserPath(String(with.dropFirst(5))).absolute
            guard FileManager.default.isExecutableFile(atPath: path) else {
                throw ValidationError("--with: \(path) is not an executable file")
            }
            return path
        }
    }
}

extension ClusterTransport: ExpressibleByArgument {}
