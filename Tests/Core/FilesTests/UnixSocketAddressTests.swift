import StarlingLibC
import StarlingTestIO
import Testing

@Suite struct UnixSocketAddressTests {
    @Test func limitsThePathInBytes() {
        let longest = String(repeating: "a", count: UnixSocketAddress.maxPathBytes)
        #expect(UnixSocketAddress(path: longest) != nil)
        #expect(UnixSocketAddress(path: longest + "a") == nil)
        #expect(UnixSocketAddress(path: longest.dropLast() + "é") == nil)
    }

    @Test func connectsToABoundSocket() throws {
        let directory = TemporaryDirectory()
        let path = directory.path("socket")
        let address = try #require(UnixSocketAddress(path: path))
        let server = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
        let client = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
        defer {
            close(server)
            close(client)
        }
        #expect(!address.connectSocket(client))
        #expect(address.bindSocket(server))
        #expect(access(path, F_OK) == 0)
        #expect(listen(server, 1) == 0)
        #expect(address.connectSocket(client))
    }
}
