import StarlingChain
import StarlingTestVectors
import Testing

@testable import starling_onion

@Suite("Examples/Onion: packets")
struct SphinxTests {
    private let keys = (0..<4).map(DevAccounts.nodeKey)

    private func packet(_ payloads: [[UInt8]]) -> SphinxPacket? {
        let route = zip(keys, payloads).map { ($0.publicKey, $1) }
        return SphinxPacket(route: route, sessionKey: DevAccounts.key(0), associatedData: [1])
    }

    @Test(.enabled(if: TestVectors.isPresent, "no vectors")) func theVectorOfBOLT4() throws {
        let vector = try TestVectors.json("09-p2p/sphinx/onion-test.json")
        let input = try #require(vector["generate"])
        let data = try #require(input["associated_data"]?.bytes)
        let route = try #require(input["hops"]?.array).map { hop in
            // The vector's payloads include their length.
            let framed = try #require(hop["payload"]?.bytes)
            let key = try PublicKey(compressed: #require(hop["pubkey"]?.bytes))
            return (key: key, payload: Array(framed.dropFirst(framed[0] == 0xfd ? 3 : 1)))
        }
        let sessionKey = try PrivateKey(#require(input["session_key"]?.bytes))
        let expected = try #require(vector["onion"]?.bytes)
        #expect(SphinxPacket(route: route, sessionKey: sessionKey, associatedData: data)?.bytes == expected)

        var packet = SphinxPacket(expected)
        for (hop, key) in zip(route, try #require(vector["decode"]?.array)) {
            let key = try PrivateKey(#require(key.bytes))
            let layer = try #require(packet?.peeled(with: key, associatedData: data))
            #expect(layer.payload == hop.payload)
            packet = layer.next
        }
        #expect(packet == nil && route.count == 5)
    }

    @Test(arguments: [0, 252, 253, 1_070]) func eachHopGetsItsPayloadInAPacketOfOneSize(last: Int) throws {
        let payloads = [32, 32, 32, last].map { [UInt8](repeating: 7, count: $0) }
        var packet = packet(payloads)
        for (key, payload) in zip(keys, payloads) {
            let bytes = try #require(packet?.bytes)
            let layer = try #require(SphinxPacket(bytes)?.peeled(with: key, associatedData: [1]))
            #expect(layer.payload == payload && bytes.count == 1_366)
            packet = layer.next
        }
        #expect(packet == nil)
    }

    @Test func aChangedPacketAndAnOversizedPayloadAreRefused() throws {
        let bytes = try #require(packet([[1], [2]])?.bytes)
        for index in stride(from: 0, to: bytes.count, by: 13) {
            var changed = bytes
            changed[index] ^= 1
            #expect(SphinxPacket(changed)?.peeled(with: keys[0], associatedData: [1]) == nil)
        }
        #expect(SphinxPacket(bytes)?.peeled(with: keys[0], associatedData: [2]) == nil)
        #expect(SphinxPacket(bytes)?.peeled(with: keys[1], associatedData: [1]) == nil)
        #expect(packet([32, 32, 32, 1_071].map { [UInt8](repeating: 7, count: $0) }) == nil)
    }
}
