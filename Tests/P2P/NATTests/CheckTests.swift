import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingNAT

@Suite("Reachability checks")
struct CheckTests {
    private static let externalIP = address(99)

    /// A node that has just sent dial-back requests to three others.
    private func probing() throws -> Bench {
        var bench = try Bench()
        for number in 1...3 {
            var draft = NodeRecordDraft()
            draft.setAddress(address(number))
            draft.set(NodeRecord.Key.tcp, integer: 30303)
            draft.set(NodeRecord.Key.udp, integer: 40303)
            draft.set(Reach.talkProtocol, integer: 1)
            bench.reach.found(try #require(NodeContact(draft.signed(seq: 1, by: key(number)))), now: start)
        }
        #expect(bench.wait(1).count { if case .talk = $0 { true } else { false } } == 3)
        return bench
    }

    private func respond(by numbers: [Int], to bench: inout Bench) {
        var server = DialBack(now: start)
        let response = server.answer(DialBack.request(port: 30303), from: Self.externalIP, now: start).response
        for number in numbers { bench.reach.checkAnswered(response, by: peer(number).id) }
    }

    private func arrives(from number: Int, port: UInt16 = 50_000, at bench: inout Bench) -> Bool {
        bench.reach.accepted(from: Endpoint(ip: address(number), port: port), bench.node, now: bench.now)
    }

    @Test func onlyTheRequestersAddressAndAnUnprivilegedPortAreDialed() throws {
        var bench = try Bench()
        // Fields after the port are ignored, even if they hold an address.
        _ = bench.reach.checkRequested([0xc8, 0x82, 0x76, 0x5f, 0x84, 1, 2, 3, 4], from: address(1), now: start)
        _ = bench.reach.checkRequested(DialBack.request(port: 22), from: address(2), now: start)
        #expect(bench.reach.checkRequested([0xff], from: address(3), now: start).isEmpty)
        #expect(bench.wait(0).orders == [.dialBack(Endpoint(ip: address(1), port: 30303))])
    }

    @Test func dialBacksAreRateLimitedPerSubnetAndInTotal() throws {
        var bench = try Bench()
        let request = DialBack.request(port: 30303)
        for host in UInt32(1)...100 {
            _ = bench.reach.checkRequested(request, from: .v4(0x2300_0000 + host), now: start)
        }
        #expect(bench.wait(0).orders.count == 4)
        for number in 1...100 { _ = bench.reach.checkRequested(request, from: address(number), now: start) }
        #expect(bench.wait(0).orders.count == 28)
    }

    @Test func oneDialBackProvesReachability() throws {
        var bench = try probing()
        respond(by: [1, 2, 3], to: &bench)
        #expect(!arrives(from: 1, port: 30303, at: &bench), "a peer connection, not a dial-back")
        #expect(!arrives(from: 1, port: 40303, at: &bench), "the same behind a NAT")
        #expect(arrives(from: 1, at: &bench))
        _ = bench.wait(4)
        #expect(bench.reach.status.sentence == "others can reach this node at 34.99.0.1:30303")
    }

    @Test(arguments: [([1], nil), ([1, 2], false)] as [([Int], Bool?)])
    func oneResponderCannotMakeTheNodeUnreachable(responders: [Int], verdict: Bool?) throws {
        var bench = try probing()
        respond(by: responders, to: &bench)
        _ = bench.wait(4)
        #expect(bench.reach.isReachable == verdict)
    }

    /// An address-restricted NAT admits any address that the node has dialed.
    @Test(arguments: [false, true]) func aDialBackFromADialedAddressProvesNothingBehindANAT(isOwnAddress: Bool) throws {
        var bench = try probing()
        _ = bench.reach.handle(
            .addresses([isOwnAddress ? Self.externalIP : .v4(0x0a00_0002)], reachable: .v4), now: start)
        bench.reach.dialed(address(1), now: start)
        respond(by: [1, 2, 3], to: &bench)
        #expect(arrives(from: 1, at: &bench))
        _ = bench.wait(4)
        #expect(bench.reach.isReachable == (isOwnAddress ? true : nil))
    }

    @Test func anUnsolicitedConnectionProvesReachability() throws {
        var bench = try Bench()
        bench.reach.dialed(address(1), now: start)
        #expect(!arrives(from: 1, at: &bench) && bench.reach.isReachable == nil)
        #expect(!arrives(from: 2, at: &bench) && bench.reach.isReachable == true)
        #expect(bench.reach.handle(.woke, now: start) == true)
        #expect(bench.reach.isReachable == nil)
    }
}
