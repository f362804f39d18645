package import StarlingBlocks
package import StarlingConsensusAPI

extension FaultBound {
    /// Returns why a consensus with this bound can't run a chain with another; nil if they are equal.
    func mismatch(with chain: FaultBound, title: String) -> String? {
        self == chain
            ? nil
            : "the consensus is for \(self) validators, and the genesis for \(chain); "
                + "set config.\(title).\(Self.genesisKey) to \(divisor)"
    }
}

extension ConsensusPlugin {
    /// Returns why the genesis has the wrong fault bound for this consensus; nil if it is right, or if the genesis names another.
    package static func obstacleOfFaultBound(in genesis: Genesis) -> String? {
        guard let section = genesis.config.sections[title] else { return nil }
        guard let bound = FaultBound(section) else { return "its \(FaultBound.genesisKey) must be 2 to 7" }
        // An external plugin declares its bound when it connects.
        return self is any ProgramPlugin.Type ? nil : faultBound.mismatch(with: bound, title: title)
    }
}
