/// The recorded I/O responses of one step.
///
/// They are keyed by request instead of position, because a step may read in dictionary order, which differs between processes.
/// Responses to the same request keep their order, because another thread may have written in between.
struct RecordedResponses: Sendable {
    private var byRequest: [UInt64: ArraySlice<FieldReader>] = [:]
    private(set) var count = 0

    mutating func add(_ response: FieldReader, to request: UInt64) {
        byRequest[request, default: []].append(response)
        count += 1
    }

    mutating func take(_ request: UInt64) -> FieldReader? {
        guard let response = byRequest[request]?.popFirst() else { return nil }
        count -= 1
        return response
    }
}
