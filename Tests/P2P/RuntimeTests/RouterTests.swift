import StarlingPrimitives
import Testing

@testable import StarlingRuntime

/// Real routers are in Tests/Interop/tests/reach.py.
@Suite("What routers and STUN servers answer")
struct RouterTests {
    /// RFC 5769, section 2.2, up to the address.
    @Test func theAddressOfASTUNResponse() {
        let id: [UInt8] = [0xb7, 0xe7, 0xa7, 0x01, 0xbc, 0x34, 0xd6, 0x86, 0xfa, 0x87, 0xdf, 0xae]
        let software: [UInt8] = [0x80, 0x22, 0, 0x0b] + Array("test vector ".utf8)
        let address: [UInt8] = [0, 0x20, 0, 8, 0, 1, 0xa1, 0x47, 0xe1, 0x12, 0xa6, 0x43]
        let response: [UInt8] = [1, 1, 0, 0x3c, 0x21, 0x12, 0xa4, 0x42] + id + software + address
        #expect(STUNServer.address(in: response, id: id) == IPAddress("192.0.2.1"))
        #expect(STUNServer.address(in: response, id: id.reversed()) == nil)
        for count in response.indices { #expect(STUNServer.address(in: Array(response[..<count]), id: id) == nil) }
    }

    @Test func aResponseOfPCPMustBeToTheRequest() throws {
        let own = Endpoint(ip: .v4(0xc0a8_0102), port: 30303)
        let request = PCPRouter.request(from: own, isTCP: true, external: 30304, seconds: 600, nonce: Array(1...12))
        var response = request
        response[1] = 0x81
        response[56...] = [34, 0, 0, 1]
        let (external, seconds) = try PCPRouter.read(response, to: request)
        #expect(request.count == 60 && external.description == "34.0.0.1:30304" && seconds == 600)
        for count in response.indices {
            #expect(throws: RouterError.noResponse) { try PCPRouter.read(Array(response[..<count]), to: request) }
        }
        response[24] ^= 1
        #expect(throws: RouterError.noResponse) { try PCPRouter.read(response, to: request) }
        response[3] = 2
        #expect(throws: RouterError.refused(code: 2)) { try PCPRouter.read(response, to: request) }
    }

    @Test func theProxyGetsNamesAsNames() {
        var names = ProxiedNames()
        let addresses = ["a.onion", "b.example", "a.onion"].map { names.address(of: $0) }
        #expect(addresses[0] == addresses[2])
        #expect(names.target(Endpoint(ip: addresses[1], port: 7)) == .domain("b.example", port: 7))
        if case .domain = names.target(Endpoint(ip: .v4(0x2200_0001), port: 7)) {
            Issue.record("an address became a name")
        }
    }
}
