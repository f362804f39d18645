/// The recorded answers to one step.
///
/// They are found by their question, not by their position: a step may read in the order of a dictionary, which differs from process to
/// process. Answers to the same question keep their order, because another thread may have written in between.
struct Answers: Sendable {
    private var byQuestion: [UInt64: ArraySlice<FieldReader>] = [:]
    private(set) var count = 0

    mutating func add(_ answer: FieldReader, to question: UInt64) {
        byQuestion[question, default: []].append(answer)
        count += 1
    }

    mutating func take(_ question: UInt64) -> FieldReader? {
        guard let answer = byQuestion[question]?.popFirst() else { return nil }
        count -= 1
        return answer
    }
}
