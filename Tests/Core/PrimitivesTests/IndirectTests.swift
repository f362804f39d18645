import StarlingPrimitives
import Testing

struct IndirectTests {
    private struct Holder: Hashable {
        @Indirect var numbers = [1]
    }

    @Test func copiesAreIndependentAndCompareByValue() {
        let original = Holder()
        var copy = original
        copy.numbers.append(2)
        #expect(original.numbers == [1] && copy.numbers == [1, 2] && original != copy)
        copy.numbers.removeLast()
        #expect(Set([original, copy]).count == 1)
    }
}
