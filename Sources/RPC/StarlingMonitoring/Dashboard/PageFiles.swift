import NIOCore
import NIOHTTP1
import StarlingAssets
package import StarlingHTTP

/// The page for people, from the files of the folder Page. Each is served as it is; there is nothing to build.
package enum PageFiles {
    private static let types = ["css": "text/css", "js": "text/javascript", "svg": "image/svg+xml"]

    /// The page loads only from the server that it is from, no script or style can be written into it, and no other page can
    /// embed it.
    private static let headers: HTTPHeaders = [
        "Cache-Control": "no-store", "X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer",
        "Content-Security-Policy":
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
            + "form-action 'none'; frame-ancestors 'none'",
    ]

    /// What is at a path such as `/page/style.css`; nil if nothing is.
    package static func response(for path: String) -> HTTPResponse? {
        guard path.hasPrefix("/page/"), let type = path.split(separator: ".").last.flatMap({ types[String($0)] }),
            let content = EmbeddedFiles.content(of: "Page/" + path.dropFirst("/page/".count))
        else { return nil }
        return response(content, type: type)
    }

    /// The page itself.
    ///
    /// - Parameters:
    ///   - server: `node`, `cluster`, or `locked` for a node that needs a token, which its scripts read.
    ///   - title: the title until scripts set another, escaped.
    ///   - html: what browsers without scripts show, and programs such as curl.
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
