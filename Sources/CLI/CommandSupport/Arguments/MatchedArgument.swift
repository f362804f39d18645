/// A token of the command line, with the option that it names and that option's value.
package struct MatchedArgument {
    package let token: ArgumentToken
    /// Nil if the token isn't an option of the table.
    package let entry: OptionTable.Entry?
    /// The next token, if it is the option's value.
    let valueToken: ArgumentToken?

    package var value: String? { token.value ?? valueToken?.text }
    package var tokens: [ArgumentToken] { valueToken.map { [token, $0] } ?? [token] }
}

extension OptionTable {
    /// Pairs this table's options with their values, and keeps all other tokens in place. It validates nothing.
    package func match(_ tokens: ArraySlice<ArgumentToken>) -> [MatchedArgument] {
        var rest = tokens
        var arguments: [MatchedArgument] = []
        while let token = rest.popFirst() {
            let entry = token.longName.flatMap { self.entry(longName: $0) }
            let needsValue = entry?.option.isFlag == false && token.value == nil
            let valueToken = needsValue ? rest.popFirst() : nil
            arguments.append(MatchedArgument(token: token, entry: entry, valueToken: valueToken))
        }
        return arguments
    }
}
