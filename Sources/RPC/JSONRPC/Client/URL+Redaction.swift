package import Foundation

// Providers put API keys in the credentials, the path or the query of an RPC URL, so messages omit those.
extension URL {
    /// The scheme, host and port; for a file URL, its path.
    package var redacted: String {
        guard !isFileURL else { return path }
        let name: String = host ?? ""
        return "\(scheme ?? "")://\(name.contains(":") ? "[\(name)]" : name)" + (port.map { ":\($0)" } ?? "")
    }

    /// Returns a value of `--rpc` for a message, whether or not it is a valid URL or an existing path.
    package static func redacting(_ text: String) -> String {
        if let url = URL(string: text), url.host?.isEmpty == false { return url.redacted }
        let isPlain: Bool = !text.contains(where: "/@?#".contains) || text.first.map("/.~".contains) == true
        return isPlain || FileManager.default.fileExists(atPath: text) ? text : "…"
    }

    /// Removes this URL's secrets from a server's message, which may quote the request.
    func redactingSecrets(in message: String) -> String {
        guard !isFileURL else { return message }
        let parts: [String?] = [true, false].flatMap {
            [
                user(percentEncoded: $0), password(percentEncoded: $0), path(percentEncoded: $0),
                query(percentEncoded: $0),
            ]
        }
        // Shorter pieces, such as "v3" and "eth", are no keys, and occur in ordinary text.
        let secrets: [Substring] = parts.flatMap { $0?.split(whereSeparator: "/&=".contains) ?? [] }.filter {
            $0.count >= 6
        }
        return secrets.sorted { $0.count > $1.count }.reduce(message) { $0.replacing($1, with: "…") }
    }
}
