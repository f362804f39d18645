/// A reason to refuse a value that neither RLP nor the value's type reports.
enum CodingFailure: Error, CustomStringConvertible {
    case tooDeep, tooManyValues, tooManyKeyBytes, tooMuchWork
    case invalidShape, unequalKey, duplicateKey, mixedContainers

    var description: String {
        switch self {
        case .tooDeep: "it is nested too deeply, beyond \(MessageCoding.maxDepth) levels; flatten it"
        case .tooManyValues: "it has more than \(MessageCoding.maxValues) values; split it, or pack them into [UInt8]"
        case .tooManyKeyBytes: "the keys of its values exceed \(ValueShape.maxKeyBytes) bytes; shorten them"
        case .tooMuchWork: "init(from:) reads its values too often; split it, or decode a tag instead of trying types"
        case .invalidShape: "its shape doesn't describe its values"
        case .unequalKey: "a dictionary key or set element isn't equal to itself; remove the NaN"
        case .duplicateKey: "two values have the same key; give each its own"
        case .mixedContainers: "encode(to:) writes to incompatible containers of one encoder; nest them"
        }
    }
}
