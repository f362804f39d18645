public import StarlingKeyValue

extension Column {
    /// The records of the consensus rules, whose keys and values the rules define.
    public static let consensus = Column("consensus", isCompressible: true)
}
