/// A value for each version of the protocol.
struct ByVersion<Value: Sendable>: Sendable {
    var v4: Value
    var v5: Value

    init(_ value: Value) { (v4, v5) = (value, value) }

    subscript(_ version: DiscoveryVersion) -> Value {
        get { version == .v4 ? v4 : v5 }
        set { if version == .v4 { v4 = newValue } else { v5 = newValue } }
    }
}
