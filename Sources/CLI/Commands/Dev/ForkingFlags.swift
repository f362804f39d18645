import ArgumentParser

/// Rejects the options with which anvil, Hardhat and Ganache fork a live chain.
enum ForkingFlags {
    /// The options that don't begin with `--fork-` or `--fork.`.
    private static let others: Set<Substring> = [
        "-f", "--rpc-url", "--no-storage-caching", "--no-rate-limit", "--no-rpc-rate-limit",
        "--compute-units-per-second",
        "--cups", "--retries", "--timeout",
    ]

    private static let refusal: String =
        "Forking a live chain is out of scope; 'dev' always starts from its own genesis block"

    /// Checks the arguments of `dev`.
    static func check(_ arguments: [String]) throws(ValidationError) {
        for argument in arguments {
            let name: Substring = argument.prefix { $0 != "=" }
            guard !name.hasPrefix("--fork-"), !name.hasPrefix("--fork."), !others.contains(name) else {
                throw ValidationError("\(name): \(refusal)")
            }
        }
    }

    /// Checks the value of `--fork`, which is a URL in Hardhat and Ganache.
    static func check(forkName name: String) throws(ValidationError) {
        guard !name.contains(":") else { throw ValidationError(refusal) }
    }
}
