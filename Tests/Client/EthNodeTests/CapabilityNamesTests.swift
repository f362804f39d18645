import StarlingDevP2P
import StarlingNodeCore
import Testing

struct CapabilityNamesTests {
    /// Applications written against a release may use any other name for their own capabilities.
    @Test("built-in capabilities have a released name or the prefix 'st.'")
    func newNamesAreReserved() throws {
        let released: Set = ["eth", "snap", "blocks", "topics"]
        let names = try Stage(Forge.genesis()).node.localHello.capabilities.map(\.name.name)
        #expect(names.filter { !released.contains($0) && !$0.hasPrefix("st.") } == [])
        #expect(names.allSatisfy { $0.utf8.count <= 8 })
    }
}
