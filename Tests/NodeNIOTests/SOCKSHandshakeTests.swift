import Primitives
import Testing

@testable import StarlingRuntime

@Suite("SOCKS5 handshake")
struct SOCKSHandshakeTests {
    @Test(
        arguments: [
            (.address(Endpoint(ip: .v4(0x0a00_0001), port: 30303)), [1, 10, 0, 0, 1, 0x76, 0x5f]),
            (.address(Endpoint(ip: .v6(0, 1), port: 1)), [4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1]),
            (.domain("a.b", port: 256), [3, 3, 0x61, 0x2e, 0x62, 1, 0]),
        ] as [(SOCKSHandshake.Target, [UInt8])])
    func eachAddressTypeIsSentAndReadByteByByte(target: SOCKSHandshake.Target, address: [UInt8]) throws {
        var handshake = SOCKSHandshake(target)
        #expect(try handshake.receive([5]) == nil)
        #expect(try handshake.receive([0]) == .send([5, 1, 0] + address))
        let reply = [5, 0, 0] + address
        for byte in reply.dropLast() { #expect(try handshake.receive([byte]) == nil) }
        #expect(try handshake.receive(reply.suffix(1) + [42]) == .established(rest: [42]))
    }

    @Test func invalidRepliesAreErrors() throws {
        var handshake = SOCKSHandshake(.domain("a", port: 1))
        _ = try handshake.receive([5, 0])
        #expect(throws: SOCKSProxy.Failure.otherProtocol) { try handshake.receive([5, 0, 0, 9, 0]) }
        handshake = SOCKSHandshake(.domain(String(repeating: "a", count: 256), port: 1))
        #expect(throws: SOCKSProxy.Failure.rejected(reply: 8)) { try handshake.receive([5, 0]) }
    }
}
