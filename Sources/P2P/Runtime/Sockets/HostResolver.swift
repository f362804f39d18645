import CResolver
import NIOPosix
import StarlingLibC
package import StarlingNodeCore
package import StarlingNodeRecord
public import StarlingPrimitives

/// Resolves host names to IP addresses.
public struct HostResolver: Sendable {
    /// Returns all addresses of a host, or an empty array if it has none. It may take as long as it needs.
    public var addresses: @Sendable (_ host: String) async -> [IPAddress]

    /// A resolver with another source of addresses, such as a table.
    public init(_ addresses: @escaping @Sendable (_ host: String) async -> [IPAddress]) { self.addresses = addresses }

    /// The operating system's resolver (`getaddrinfo`). A lookup fails after 20 seconds.
    public static let system = HostResolver { host in
        (try? await threads.runIfActive { systemAddresses(of: host) }) ?? []
    }

    /// The operating system's resolver with a thread for each call, so that no slow name delays another.
    package static let unqueued = HostResolver { host in
        let thread = NIOThreadPool(numberOfThreads: 1)
        thread.start()
        defer { thread.shutdownGracefully { _ in } }
        return (try? await thread.runIfActive { systemAddresses(of: host) }) ?? []
    }

    // Each lookup blocks a thread, so lookups have a dedicated pool.
    private static let threads: NIOThreadPool = {
        let threads = NIOThreadPool(numberOfThreads: 8)
        threads.start()
        return threads
    }()

    /// Blocks for up to 20 seconds.
    static func systemAddresses(of host: String) -> [IPAddress] {
        var hints = addrinfo()
        hints.ai_family = AF_UNSPEC
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        guard starling_resolver_addresses(host, nil, &hints, &list) == 0 else { return [] }
        defer { freeaddrinfo(list) }
        var addresses: [IPAddress] = []
        var next = list
        while let entry = next?.pointee {
            next = entry.ai_next
            let socketAddress = UnsafeRawBufferPointer(start: entry.ai_addr, count: Int(entry.ai_addrlen))
            if let ip = IPAddress(socketAddress, family: entry.ai_family), !addresses.contains(ip) {
                addresses.append(ip)
            }
        }
        return addresses
    }
}

extension IPAddress {
    /// Parses a `sockaddr`. Family and port precede the address, and for IPv6 so do four bytes of flow information.
    fileprivate init?(_ socketAddress: UnsafeRawBufferPointer, family: Int32) {
        let bytes: Range<Int>
        switch family {
        case AF_INET: bytes = 4..<8
        case AF_INET6: bytes = 8..<24
        default: return nil
        }
        guard socketAddress.count >= bytes.upperBound else { return nil }
        self.init(bytes: socketAddress[bytes])
    }
}

extension EnodeURL {
    /// The contact of the URL's node. A host name is looked up, and its first address is used.
    ///
    /// - Returns: nil for the incomplete form, which has no host.
    /// - Throws: if the name has no address.
    package func resolved(by resolver: HostResolver = .system) async throws(HostNotFound) -> NodeContact? {
        guard case .name(let name) = host else { return contact }
        guard let ip = await resolver.addresses(name).first else { throw HostNotFound(host: name) }
        return contact(at: ip)
    }
}
