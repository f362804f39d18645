/// A status that the consensus engine can give a canonical block and all of its ancestors.
public enum Finality: String, CaseIterable, Sendable {
    /// The block will only be replaced if many validators are faulty.
    case safe
    /// The block will never be replaced, and the node refuses to do so.
    case finalized
}
