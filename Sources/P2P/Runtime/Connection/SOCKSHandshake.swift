import StarlingPrimitives

/// The client side of a SOCKS5 CONNECT (RFC 1928), with optional password authentication (RFC 1929).
///
/// Send `greeting`, then pass everything that the proxy sends to `receive`.
struct SOCKSHandshake {
    /// The destination that the proxy connects to.
    enum Target: Hashable, Sendable {
        case address(Endpoint)
        /// A host name that the proxy resolves.
        case domain(String, port: UInt16)
    }

    enum Action: Hashable {
        case send([UInt8])
        /// The tunnel is open. `rest` is data from the destination that followed the proxy's reply.
        case established(rest: [UInt8])
    }

    /// The response that the client waits for.
    private enum Stage {
        case method, authentication, connection
    }

    private let target: Target
    private let credentials: SOCKSProxy.Credentials?
    private var input: [UInt8] = []
    private var stage: Stage = .method

    init(_ target: Target, credentials: SOCKSProxy.Credentials? = nil) {
        self.target = target
        self.credentials = credentials
    }

    /// Version 5, and the authentication methods on offer: none (0), and a password (2) if there is one.
    var greeting: [UInt8] { credentials == nil ? [5, 1, 0] : [5, 2, 0, 2] }

    /// Returns the next action; nil if more bytes are needed. At most 262 bytes are kept between calls.
    mutating func receive(_ bytes: some Sequence<UInt8>) throws(SOCKSProxy.Failure) -> Action? {
        input += bytes
        // The response to a password has version 1, but some proxies send 5 there too.
        guard input.first ?? 5 == 5 || stage == .authentication && input[0] == 1 else { throw .otherProtocol }
        guard input.count >= 2 else { return nil }
        guard stage == .connection else {
            defer { input = [] }
            let response = try negotiate(status: input[1])
            guard input.count == 2 else { throw .otherProtocol }
            return .send(response)
        }
        guard input[1] == 0 else { throw .rejected(reply: input[1]) }
        guard input.count >= 5 else { return nil }
        let addressLength: Int =
            switch input[3] {
            case 1: 4
            case 3: 1 + Int(input[4])
            case 4: 16
            default: throw .otherProtocol
            }
        let length = 4 + addressLength + 2
        return input.count < length ? nil : .established(rest: Array(input[length...]))
    }

    private mutating func negotiate(status: UInt8) throws(SOCKSProxy.Failure) -> [UInt8] {
        if status == 0 {
            stage = .connection
            return try request()
        }
        guard let credentials else { throw .authenticationRequired }
        guard stage == .method else { throw .wrongPassword }
        guard status == 2 else { throw .passwordUnsupported }
        stage = .authentication
        return credentials.request
    }

    private func request() throws(SOCKSProxy.Failure) -> [UInt8] {
        let (address, port): ([UInt8], UInt16)
        switch target {
        case .address(let endpoint): (address, port) = ([endpoint.ip.isV4 ? 1 : 4] + endpoint.ip.bytes, endpoint.port)
        case .domain(let name, let number):
            // Reply 8 is "address type not supported".
            guard let length = UInt8(exactly: name.utf8.count) else { throw .rejected(reply: 8) }
            (address, port) = ([3, length] + name.utf8, number)
        }
        return [5, 1, 0] + address + [UInt8(port >> 8), UInt8(port & 0xff)]
    }
}
