import NIOCore
import NIOHTTP1
import StarlingAssets
package import StarlingHTTP

/// Serves the dashboard's files, which are embedded from the `Page` directory. There is no build step.
package enum PageFiles {
    private static let types = ["css": "text/css", "js": "text/javascript", "svg": "image/svg+xml"]

    /// The security headers: the dashboard loads only from its own origin, allows no inline scripts or styles, and
    /// can't be framed.
    private static let headers: HTTPHeaders = [
        "Cache-Control": "no-store", "X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer",
        "Content-Security-Policy":
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
            + "form-action 'none'; frame-ancestors 'none'",
    ]

    /// Returns the file at a path such as `/page/style.css`; nil if there is none.
    package static func response(for path: String) -> HTTPResponse? {
        guard path.hasPrefix("/page/"), let type = path.split(separator: ".").last.flatMap({ types[String($0)] }),
            let content = EmbeddedFiles.content(of: "Page/" + path.dropFirst("/page/".count))
        else { return nil }
        return response(content, type: type)
    }

    /// Returns the dashboard's HTML document.
    ///
    /// - Parameters:
    ///   - server: `node`, `cluster`, or `locked` for a node that requires a token. The dashboard's scripts read it.
    ///   - title: the HTML-escaped title, which is shown until the scripts set another.
    ///   - html: the content for browsers without JavaScript, and for tools such as curl.
    package static func page(servedBy server: String, title: String, withoutScripts html: String) -> HTTPResponse {
        let frame = String(decoding: EmbeddedFiles.content(of: "Page/index.html") ?? [], as: UTF8.self)
        let text = frame.replacing(#"data-serves="node""#, with: #"data-serves="\#(server)""#)
            .replacing("<title>Starling</title>", with: "<title>\(title)</title>")
            .replacing("<!-- status -->", with: html)
        return response(Array(text.utf8), type: "text/html")
    }

    private static func response(_ content: [UInt8], type: String) -> HTTPResponse {
        HTTPResponse(.ok, ["Content-Type": type + "; charset=utf-8"], body: ByteBuffer(bytes: content)).adding(headers)
    }
}
