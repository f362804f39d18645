import ArgumentParser

/// The value of `--weights`.
package struct WeightsOption: ExpressibleByArgument {
    package let values: [UInt64]

    package static let help: String =
        "Comma-separated validator weights, in validator order, for a weighted consensus. Default: 1 each."

    init?(argument: String) {
        let texts = argument.split(separator: ",", omittingEmptySubsequences: false)
        values = texts.compactMap { UInt64($0) }
        guard values.count == texts.count else { return nil }
    }
}
