import CResolver
import NIOPosix
public import StarlingPrimitives

/// Looks up TXT records in DNS, through the operating system's resolver or at one name server.
public struct TextResolver: Sendable {
    /// Returns a domain's TXT records, each with its strings concatenated: empty if there are none, nil if no server
    /// responded. It needs no timeout.
    public var texts: @Sendable (_ name: String) async -> [String]?

    /// A resolver with another source of records, such as a table.
    public init(_ texts: @escaping @Sendable (_ name: String) async -> [String]?) { self.texts = texts }

    /// The name servers of the operating system. A lookup fails after 10 seconds.
    public static let system = TextResolver { name in await lookUp(name, at: nil) }

    /// One name server. Its address must be an IPv4 address, because the system's resolver supports no other here.
    public static func server(_ endpoint: Endpoint) -> TextResolver? {
        guard endpoint.ip.isV4, endpoint.port != 0 else { return nil }
        return TextResolver { name in await lookUp(name, at: endpoint) }
    }

    // Each lookup blocks a thread, so lookups have a dedicated pool.
    private static let threads: NIOThreadPool = {
        let threads = NIOThreadPool(numberOfThreads: 4)
        threads.start()
        return threads
    }()

    private static func lookUp(_ name: String, at server: Endpoint?) async -> [String]? {
        try? await threads.runIfActive { systemTexts(name, at: server) }
    }

    private static func systemTexts(_ name: String, at server: Endpoint?) -> [String]? {
        // The address in network byte order.
        let address = server.map { $0.ip.bytes.withUnsafeBytes { $0.loadUnaligned(as: UInt32.self) } }
        var records = [UInt8](repeating: 0, count: 16_384)
        let count = Int(starling_resolver_texts(name, address ?? 0, server?.port ?? 0, &records, records.count))
        guard count >= 0 else { return nil }
        var texts: [String] = []
        var rest = records.prefix(count)
        while rest.count >= 2, let high = rest.popFirst(), let low = rest.popFirst() {
            let length = Int(high) << 8 | Int(low)
            texts.append(String(decoding: rest.prefix(length), as: UTF8.self))
            rest = rest.dropFirst(length)
        }
        return texts
    }
}
