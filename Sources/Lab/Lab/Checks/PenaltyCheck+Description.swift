import StarlingFaults
package import StarlingPeerBook

extension PenaltyCheck.Case: CustomStringConvertible {
    package var description: String {
        "\(Roster.name(by)) penalizes \(Roster.name(of)) for \(offence) at \(Text.short(at)) s"
    }
}
