/// The warning that the binary is unoptimized, for commands whose results depend on its speed.
package enum DebugBuild {
    /// The number of nodes from which a cluster counts as large.
    private static let largeCluster: Int = 10

    /// Nil in a release build.
    package static var warning: String? {
        #if DEBUG
            "this is a debug build, which is several times slower than a release build. For an optimized binary, run "
                + "'./Tools/build' in Starling's source, or 'swift build -c release' in your own package"
        #else
            nil
        #endif
    }

    package static func warnAboutSpeed() {
        if let warning { warn(warning) }
    }

    package static func warnAboutSpeed(ofClusterWith nodes: Int) {
        if nodes >= largeCluster { warnAboutSpeed() }
    }
}
