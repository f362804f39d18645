import Foundation
import StarlingEthRuntime
import StarlingFiles

/// Gives the nodes of a cluster public IP addresses without reaching the internet.
///
/// The process restarts in its own network namespace, in which those addresses are local.
package enum PublicAddresses {
    /// The clause that error messages append to a setting that needs public addresses.
    package static let requirement: String =
        "which needs the commands unshare and ip (Debian: iproute2), and permission to create a network namespace"

    private static let setUp: String =
        "PATH=$PATH:/usr/sbin:/sbin; ip link set lo up && ip route add local 32.0.0.0/8 dev lo && export "
        + "\(ClusterEnvironment.namespaceVariable)=1"

    /// Whether this process is inside the namespace.
    package static var areAvailable: Bool { ClusterEnvironment.hasPublicAddresses }

    /// Re-executes this binary inside the namespace, with the same arguments.
    ///
    /// Returns only if the process is already inside, or if the namespace can't be created.
    package static func enter() {
        guard !areAvailable, let program = Bundle.main.executablePath else { return }
        let unshare: [String] = ["unshare", "--net"] + (geteuid() == 0 ? [] : ["--map-current-user", "--keep-caps"])
        guard (try? ChildProcess(unshare + ["sh", "-c", setUp]))?.wait() == .exit(0) else { return }
        // The calling thread may block signals, and the new program would inherit that.
        var none: sigset_t = sigset_t()
        pthread_sigmask(SIG_SETMASK, &none, nil)
        let command: [String] =
            unshare + ["sh", "-c", setUp + " && exec \"$@\"", "sh", program] + CommandLine.arguments.dropFirst()
        execvp(command[0], command.map { strdup($0) } + [nil])
    }
}
