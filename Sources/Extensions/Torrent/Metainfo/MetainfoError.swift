/// The reason why a torrent file or a magnet link was refused, or why a torrent couldn't be created.
public struct MetainfoError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A message for the user. Text from the torrent in it is escaped and shortened.
    public let description: String

    init(_ description: String) { self.description = description }
}
