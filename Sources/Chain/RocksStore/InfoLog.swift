import CRocksDB
import StarlingLibC

/// RocksDB's info log, which is disabled.
///
/// RocksDB 7.8 logs failed writes there, and on a full disk the second such line aborts the process
/// (`AssertFalseAndGetStatusForPrevError`). The errors that calls return have the same information.
enum InfoLog {
    private typealias Callback = @convention(c) (UnsafeMutableRawPointer?, UInt32, UnsafePointer<CChar>?, Int) -> Void
    private typealias Create = @convention(c) (Int32, Callback, UnsafeMutableRawPointer?) -> OpaquePointer?
    private typealias Destroy = @convention(c) (OpaquePointer?) -> Void

    /// The level above that of every message (`NUM_INFO_LOG_LEVELS`).
    private static let silence: Int32 = 6

    /// Gives `options` a silent logger, or a silent level if this RocksDB version's C API can't create loggers.
    ///
    /// The level is only the fallback, because RocksDB can't write it to its OPTIONS file. From 10.2 on, that always fails
    /// the open. A logger's own level isn't saved.
    static func disable(in options: OpaquePointer) {
        guard let create = dlsym(nil, "rocksdb_logger_create_callback_logger"),
            let destroy = dlsym(nil, "rocksdb_logger_destroy")
        else { return rocksdb_options_set_info_log_level(options, silence) }
        let logger = unsafeBitCast(create, to: Create.self)(silence, { _, _, _, _ in }, nil)
        // The options share the logger's ownership.
        rocksdb_options_set_info_log(options, logger)
        unsafeBitCast(destroy, to: Destroy.self)(logger)
    }
}
