package import ArgumentParser
import StarlingFiles

/// The password of encrypted key files.
package struct PasswordOption: ParsableArguments {
    @Option(
        "password", value: "file", help: "File whose first line is the password of encrypted key files (keystores).",
        completion: .file())
    package var path: String?

    package init() {}

    /// Returns the password; nil without the option. Call it once, because the file may be a pipe.
    package func read() throws -> [UInt8]? {
        guard let path else { return nil }
        do throws(InputError) {
            return try InputFile.password(path)
        } catch {
            guard error.isMissing else { throw error }
            // The value isn't repeated, in case it is the password itself.
            throw SetupError("the file of --password doesn't exist; pass the name of a file that contains the password")
        }
    }
}
