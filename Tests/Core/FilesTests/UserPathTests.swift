import Foundation
import StarlingFiles
import StarlingTestIO
import Testing

struct UserPathTests {
    @Test func aLeadingParentIsKept() {
        let parent = NSString(string: FileManager.default.currentDirectoryPath).deletingLastPathComponent
        #expect(UserPath("..").absolute == parent)
        #expect(UserPath(".././data//").directory == parent && UserPath(".././data//").name == "data")
    }

    @Test func theParentOfALinkIsThatOfItsTarget() throws {
        let directory = TemporaryDirectory()
        let root = directory.path
        try Folder.make(root + "/a/b")
        try FileManager.default.createSymbolicLink(atPath: root + "/link", withDestinationPath: "a/b")
        #expect(UserPath(root + "/link/../new").absolute == root + "/a/new")
        #expect(UserPath(root + "/link").name == "link" && UserPath(root + "/link").resolvingLinks == root + "/a/b")
        #expect(!FileManager.default.fileExists(atPath: UserPath(root + "/missing/../a").absolute))
    }

    /// Data directories must stay where earlier releases, which used Foundation, have put them.
    @Test(arguments: ["~", "~/data/", "~root/data", "~no-such-user/data", "a/~", "../a", "/", ""])
    func tildesExpandAsInFoundation(path: String) {
        #expect(UserPath.expandingTilde(path) == NSString(string: path).expandingTildeInPath)
    }
}
