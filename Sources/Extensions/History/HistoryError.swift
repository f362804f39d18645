/// Why history can't be shared or fetched. The description is one sentence for the user.
package enum HistoryError: Error, Hashable, CustomStringConvertible {
    /// No peer or mirror provides the data at the moment. A later attempt may succeed.
    case unavailable(String)
    /// A manifest or a file is wrong. Downloading it again would give the same bytes.
    case invalid(String)
    /// The data directory doesn't allow the operation.
    case local(String)

    package var description: String {
        switch self {
        case .unavailable(let text), .invalid(let text), .local(let text): text
        }
    }
}
