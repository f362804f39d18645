import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingFiles
import StarlingNodeLists
import StarlingNodeRecord

package struct DNSCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dns", abstract: "Download, verify and sign DNS node lists (EIP-1459).",
        subcommands: [Sync.self, Sign.self, Verify.self, ToZone.self])

    struct Sync: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Download a DNS node list and its linked lists, and print their ENRs.",
            discussion:
                "Exit code 2 means that some entries or linked lists could not be read; standard error names them.")

        @Argument(help: ArgumentHelp("URL of the list: enrtree://KEY@DOMAIN.", valueName: "url"))
        var list: String

        @Option(help: ArgumentHelp("Name server. Default: the system's.", valueName: "ip:port"))
        var server: String?

        @Option(help: ArgumentHelp("Stop once this many nodes are found. Default: read all.", valueName: "count"))
        var limit: Int?

        func validate() throws {
            guard limit ?? 1 > 0 else { throw ValidationError("--limit must be at least 1") }
        }

        func run() async throws {
            var reader = try NodeListReader(listURL(list), server: server)
            try await reader.read(limit: limit ?? .max)
            for record in reader.records { print(record) }
            let lists = reader.listCount == 1 ? "1 list" : "\(reader.listCount) lists"
            let gaps = reader.records.count == limit ? "" : reader.gaps.map { ", a part only: \($0)" } ?? ""
            OutputDescriptor.standardError.writeLine("\(counted(reader.records.count, "node")) of \(lists)\(gaps)")
            if !gaps.isEmpty { throw ExitCode.partial }
        }
    }

    struct Sign: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Sign a list, and print it as a zone file for a name server.",
            discussion: """
                Prints the list's URL to standard error. The output has only the TXT records, for inclusion in an \
                existing zone. With --name-server it is a complete zone that BIND, Knot or NSD can load.
                """)

        @Argument(
            help:
                "File with ENRs ('enr:…') and URLs of other lists ('enrtree://…'), one per line or in a table column."
        )
        var file: String

        @Option(help: ArgumentHelp("Domain name at which the list will be served.", valueName: "name"))
        var domain: String

        @Option(
            help: ArgumentHelp("File with the private key that signs the list.", valueName: "file"), completion: .file()
        )
        var key: String

        @Option(
            help: ArgumentHelp(
                "Sequence number; must increase with each version of the list. Default: the Unix time.",
                valueName: "number"))
        var sequence: UInt64 = UInt64(max(0, Date().timeIntervalSince1970))

        @OptionGroup var zone: ZoneOptions

        func run() throws {
            var records: [NodeRecord] = []
            var links: [NodeListURL] = []
            do {
                for entry in try NodeLines.read(try InputFile.text(file, .nodes)) {
                    switch entry.node {
                    case .list(let link): links.append(link)
                    case .record(let record): records.append(record)
                    case .enode:
                        throw SetupError(
                            "line \(entry.line) has an enode URL, but a DNS list can contain only signed records (enr:…)"
                        )
                    }
                }
            } catch let error as InputError {
                throw CleanExit.failure("dns sign: \(error)")
            } catch {
                throw CleanExit.failure("\(file): \(error)")
            }
            guard !records.isEmpty || !links.isEmpty else {
                throw CleanExit.failure("\(file) has no nodes: an empty list would replace the published one")
            }
            do {
                let list = try NodeList(
                    of: records, links: links, domain: domain, sequence: sequence, signedBy: KeyFile.read(key))
                print(list.zone(ttl: zone.ttl, nameServer: zone.nameServer), terminator: "")
                OutputDescriptor.standardError.writeLine("\(list.url)")
            } catch let error as NodeListError {
                throw CleanExit.failure("dns sign: \(error)")
            }
        }
    }

    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Verify a list in a zone file: its signature, and that no entry is missing or changed.")

        @Argument(help: ArgumentHelp("URL of the list: enrtree://KEY@DOMAIN.", valueName: "url"))
        var list: String

        @Argument(help: "Zone file, as 'dns sign' writes it.", completion: .file())
        var zone: String

        func run() throws {
            let url = try listURL(list)
            do {
                let text = try InputFile.text(zone, .zone)
                let list = try NodeList(url, verifying: NodeList.texts(inZone: text))
                print(
                    "valid: sequence number \(list.sequence), \(counted(list.records.count, "node")), \(counted(list.links.count, "link"))"
                )
            } catch let error as NodeListError {
                throw CleanExit.failure("dns verify: \(error)")
            }
        }
    }
}

extension DNSCommand {
    struct ToZone: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "to-zone",
            abstract: "Read a list from DNS, verify it, and print it as a zone file for another name server.")

        @Argument(help: ArgumentHelp("URL of the list: enrtree://KEY@DOMAIN.", valueName: "url"))
        var list: String

        @Option(help: ArgumentHelp("Name server to read from. Default: the system's.", valueName: "ip:port"))
        var server: String?

        @OptionGroup var zone: ZoneOptions

        func run() async throws {
            var reader = try NodeListReader(listURL(list), server: server)
            try await reader.read()
            do {
                print(try reader.list.zone(ttl: zone.ttl, nameServer: zone.nameServer), terminator: "")
            } catch {
                throw CleanExit.failure("dns to-zone: \(error)")
            }
        }
    }
}

/// The options for writing a list as a zone file.
struct ZoneOptions: ParsableArguments {
    @Option(help: ArgumentHelp("TTL of the TXT records.", valueName: "seconds"))
    var ttl = 86_400

    @Option(
        name: .customLong("name-server"),
        help: ArgumentHelp(
            "Host name of the zone's name server, such as ns1.example.net. It must be outside the zone.",
            valueName: "name"))
    var nameServer: String?

    func validate() throws {
        if let nameServer, !NodeListURL.isDomain(nameServer) {
            throw ValidationError("--name-server: '\(nameServer)' is not a domain name")
        }
        guard (1...604_800).contains(ttl) else { throw ValidationError("--ttl must be 1 to 604800 seconds") }
    }
}

private func listURL(_ text: String) throws -> NodeListURL {
    do {
        return try NodeListURL(text)
    } catch {
        throw ValidationError("\(error)")
    }
}
