import Foundation
import StarlingP2P
import Testing

/// The rules of "Changing a message type" in docs/guides/p2p.md.
@Suite("Changing a message type")
struct MessageEvolutionTests {
    private typealias Box = CodingSamples.Box
    private struct Order: Codable, Equatable { var item: String = "tea", count: Int = 2 }

    /// Returns what a receiver with another type gets; nil if it refuses the value.
    private func read<Value: Decodable>(_ value: some Encodable, as type: Value.Type) throws -> Value? {
        let encoded = try EncodedValue(value)
        return try? encoded.decode(as: type)
    }

    @Test func propertiesAndCasesCanBeReordered() throws {
        struct Later: Codable { var count: Int = 2, item: String = "tea" }
        enum Command: Codable, Equatable { case say(String), stop }
        #expect(try read(Later(), as: Order.self) == Order())
        #expect(try read(CodingSamples.Command.stop, as: Command.self) == .stop)
    }

    @Test func anOptionalPropertyCanBeAddedOrRemoved() throws {
        struct Later: Codable, Equatable { var note: String?, item: String = "tea", count: Int = 2 }
        #expect(try read(Later(note: "hot"), as: Order.self) == Order())
        #expect(try read(Order(), as: Later.self) == Later())
    }

    @Test func aRequiredPropertyIsRequiredEvenWithADefault() throws {
        struct Later: Codable { var price: Int = 1, item: String = "tea", count: Int = 2 }
        #expect(try read(Later(), as: Order.self) == Order())
        #expect(try read(Order(), as: Later.self) == nil)
    }

    @Test func aPropertyCanBecomeOptional() throws {
        struct Later: Codable { var item: String?, count: Int? = 2 }
        #expect(try read(Order(), as: Later.self)?.item == "tea")
        #expect(try read(Later(item: "tea"), as: Order.self) == Order())
        #expect(try read(Later(), as: Order.self) == nil)
    }

    @Test func aRenamedPropertyNeedsItsOldKey() throws {
        struct Renamed: Codable, Equatable { var product: String? }
        struct Mapped: Codable {
            enum CodingKeys: String, CodingKey { case product = "item" }
            let product: String
        }
        #expect(try read(Order(), as: Renamed.self) == Renamed(product: nil))
        #expect(try read(Order(), as: Mapped.self)?.product == "tea")
    }

    @Test func aNumberConvertsOnlyExactly() throws {
        #expect(try read(UInt8(200), as: Int.self) == 200)
        #expect(try read(Int8(-3), as: Double.self) == -3)
        #expect(try read(Float(0.5), as: Double.self) == 0.5)
        #expect(try read(200, as: Int8.self) == nil)
        #expect(try read(-1, as: UInt.self) == nil)
        #expect(try read(0.5, as: Int.self) == nil)
        #expect(try read(0.1, as: Float.self) == nil)
    }

    @Test func dataAndBytesAreInterchangeable() throws {
        #expect(try read(Data([0, 200]), as: [UInt8].self) == [0, 200])
        #expect(try read([0, 200] as [UInt8], as: Data.self) == Data([0, 200]))
    }

    @Test func anUnknownCaseOrAnotherTypeIsRefused() throws {
        enum Earlier: Codable { case stop }
        #expect(try read(Earlier.stop, as: CodingSamples.Command.self) == .stop)
        #expect(try read(CodingSamples.Command.say("a"), as: Earlier.self) == nil)
        #expect(try read(Box(value: "a"), as: Box<Int>.self) == nil)
        #expect(try read(Box(value: 1 as UInt), as: Box<Bool>.self) == nil)
    }
}
