import Foundation
import StarlingTestVectors
import Testing

@testable import StarlingGenesis

@Suite("The networks that the program carries")
struct EmbeddedNetworkTests {
    private static let root = TestVectors.repository

    @Test(arguments: ["mainnet", "sepolia", "holesky", "hoodi"])
    func networksAreFoundWithoutAFolder(_ name: String) throws {
        let folder = try NetworkFolder.find(name, in: [])
        let network = try folder.load()
        #expect(folder.isEmbedded && network.name == name)
        #expect(network.expected != nil && !network.bootnodes.isEmpty)
    }

    /// A folder of the operator's goes first.
    @Test func aFolderGoesFirst() throws {
        let folder = try NetworkFolder.find("sepolia", in: [Self.root.path + "/Genesis"])
        #expect(!folder.isEmbedded)
    }

    /// The repository's own `Genesis` directory is above the test program.
    @Test func aNearbyFolderDoesNotReplaceABuiltInNetwork() throws {
        #expect(try NetworkFolder.find("sepolia").isEmbedded)
    }

    @Test func pathsAreNotLookedUpInTheProgram() {
        #expect(throws: NetworkError.self) { try NetworkFolder.find("../Genesis/mainnet", in: []) }
        #expect(throws: NetworkError.self) { try NetworkFolder.find("", in: []) }
    }
}
