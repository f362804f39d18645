import StarlingNAT
import StarlingPrimitives

/// The warning for a port that couldn't be mapped: the error of each protocol, then the remedy.
struct MappingFailure: CustomStringConvertible {
    struct Attempt {
        let method: Forwarding.Method
        let error: RouterError
    }

    let mapping: PortMapping
    let family: AddressFamilies
    let port: UInt16
    let gateway: Gateway?
    let attempts: [Attempt]

    var description: String {
        let name = family == .v4 ? "IPv4" : "IPv6"
        guard !mapping.methods(for: family).isEmpty else {
            return "NAT-PMP doesn't support IPv6; use --nat any to open the port for it too"
        }
        let reasons =
            attempts.isEmpty
            ? "the lease has expired"
            : attempts.map { "\($0.method.rawValue): \($0.error.reason)" }.joined(separator: "; ")
        if case .stun(let host, _) = mapping {
            return "the STUN server \(host) reports no public \(name) address for this node (\(reasons)); check --nat. "
                + "Until then the node learns its address from other nodes"
        }
        let router = gateway?.address.map { "the router at \($0)" } ?? "the router"
        return "\(router) doesn't forward port \(port) for \(name) (\(reasons)); \(remedy)"
    }

    private var remedy: String {
        let errors = attempts.map(\.error).filter { if case .missingLibrary = $0 { false } else { true } }
        if errors.isEmpty, !attempts.isEmpty {
            return "install that package, or forward the port in the router by hand"
        }
        if errors.contains(where: { if case .behindNAT = $0 { true } else { false } }) {
            return "ask the provider for a public address, or forward the port on the outer NAT too"
        }
        if gateway == nil {
            return "check this machine's network configuration, and the address in --nat if it has one"
        }
        if gateway?.isGuessed == true, errors.allSatisfy({ $0 == .noResponse || $0 == .noGateway }) {
            let option = family == .v4 ? "--nat pmp:ADDRESS or --nat pcp:ADDRESS" : "--nat pcp:ADDRESS"
            return "the default route names no gateway, so give the router's address with \(option)"
        }
        return "enable port mapping in the router, or forward the port there by hand"
    }
}
