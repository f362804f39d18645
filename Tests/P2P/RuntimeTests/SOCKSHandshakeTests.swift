import StarlingPrimitives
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

    @Test func aPasswordIsSentOnlyIfTheProxyAsksForIt() throws {
        let credentials = try #require(SOCKSProxy.Credentials(user: "a", password: "bc"))
        let start = SOCKSHandshake(.domain("x", port: 1), credentials: credentials)
        let request = SOCKSHandshake.Action.send([5, 1, 0, 3, 1, 0x78, 0, 1])
        #expect(start.greeting == [5, 2, 0, 2] && SOCKSHandshake(.domain("x", port: 1)).greeting == [5, 1, 0])
        var (open, closed, other) = (start, start, start)
        #expect(try open.receive([5, 0]) == request)
        #expect(throws: SOCKSProxy.Failure.passwordUnsupported) { try other.receive([5, 0xff]) }
        #expect(try closed.receive([5, 2]) == .send([1, 1, 0x61, 2, 0x62, 0x63]))
        var refused = closed
        #expect(throws: SOCKSProxy.Failure.wrongPassword) { try refused.receive([1, 2]) }
        #expect(try closed.receive([1]) == nil && closed.receive([0]) == request)
        #expect(try closed.receive([5, 0, 0, 1, 0, 0, 0, 0, 0, 0]) == .established(rest: []))
    }

    @Test func credentialsAreLimitedAndHidden() {
        #expect(SOCKSProxy.Credentials(user: "", password: "a") == nil)
        #expect(SOCKSProxy.Credentials(user: "a", password: String(repeating: "é", count: 128)) == nil)
        var text = ""
        dump(SOCKSProxy.Credentials(user: "a", password: "z"), to: &text)
        #expect(text.contains("hidden") && !text.contains("122"))
    }

    @Test func invalidRepliesAreErrors() throws {
        var handshake = SOCKSHandshake(.domain("a", port: 1))
        _ = try handshake.receive([5, 0])
        #expect(throws: SOCKSProxy.Failure.otherProtocol) { try handshake.receive([5, 0, 0, 9, 0]) }
        handshake = SOCKSHandshake(.domain(String(repeating: "a", count: 256), port: 1))
        #expect(throws: SOCKSProxy.Failure.rejected(reply: 8)) { try handshake.receive([5, 0]) }
    }
}
