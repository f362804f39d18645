public import StarlingEthCrypto
import StarlingFiles

extension PrivateKey {
    /// Reads a file with 64 hexadecimal digits, as `starling key generate` writes it.
    ///
    /// - Throws: `invalidSettings`, with the path and the problem.
    public init(contentsOfFile path: String) throws(StartError) {
        let text: String
        do { text = try InputFile.text(path, .key) } catch { throw .invalidSettings(error.description) }
        guard let key = try? PrivateKey(hex: text.filter { !$0.isWhitespace }) else {
            throw .invalidSettings("\(path) is not a private key (64 hexadecimal digits); see 'starling key generate'")
        }
        self = key
    }
}
