package import ArgumentParser
package import StarlingCommandSupport

/// Rejects the options of anvil, Hardhat and Ganache that `dev` lacks, with a reason or an alternative.
package enum AnvilFlags {
    /// The forking options that don't begin with `--fork-` or `--fork.`.
    private static let others: Set<String> = [
        "-f", "--rpc-url", "--no-storage-caching", "--no-rate-limit", "--no-rpc-rate-limit",
        "--compute-units-per-second",
        "--cups", "--retries", "--timeout",
    ]

    private static let alternatives: [String: String] = [
        "--allow-origin": "use --http.corsdomain", "--state": "use --datadir",
        "--auto-impersonate": "call anvil_autoImpersonateAccount with true", "-q": "use --silent",
        "--disable-code-size-limit": "use --code-size-limit",
        "--order": "transactions are always ordered by fees",
    ]

    private static let refusal: String =
        "Forking a live chain is out of scope; 'dev' always starts from its own genesis block"

    /// Checks the arguments of `dev`.
    package static func check(_ tokens: [ArgumentToken]) throws(ValidationError) {
        for name in tokens.map(\.name) {
            if let alternative = alternatives[name] { throw ValidationError("\(name) isn't supported: \(alternative)") }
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
