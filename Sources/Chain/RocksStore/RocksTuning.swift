import CRocksDB
import StarlingKeyValue

/// The native options for a `RocksOptions`. RocksDB copies them, so they are only needed until the database is open.
struct RocksTuning: ~Copyable {
    /// How an open treats damage.
    enum Recovery {
        /// Replays the log up to its first bad record.
        case pointInTime
        /// Tolerates only an incomplete last record.
        case strict
        /// Tolerates unreadable table files.
        case ignoringTableFiles
    }

    let options: RocksOptions
    let database: OpaquePointer
    /// The options of each table, in the order of `columns`.
    let tables: [OpaquePointer?]
    private let cache: OpaquePointer

    /// The write-ahead log size that forces a flush, unless the write buffers are larger. RocksDB keeps the log back to
    /// the oldest unflushed write, so a rarely written table would otherwise retain all of it.
    private static let maxLogBytes: Int = 64 << 20

    /// Bits per key: 1 % of the reads of absent keys go to disk.
    private static let bloomBitsPerKey = 10.0

    /// - Parameters:
    ///   - columns: nil stands for RocksDB's own `default`.
    ///   - creates: whether to create the database and the tables that are absent.
    init(_ options: RocksOptions, columns: [Column?], creates: Bool = true, recovery: Recovery = .pointInTime) {
        self.options = options
        cache = rocksdb_cache_create_lru(options.cacheShares.blocks)
        let base = rocksdb_options_create()
        rocksdb_options_set_create_if_missing(base, creates ? 1 : 0)
        rocksdb_options_set_create_missing_column_families(base, creates ? 1 : 0)
        rocksdb_options_set_max_open_files(base, options.maxOpenFiles)
        rocksdb_options_set_max_background_jobs(base, options.backgroundThreads)
        // By default, each open starts 15 threads to open files, even if there are none.
        rocksdb_options_set_max_file_opening_threads(base, 1)
        rocksdb_options_set_db_write_buffer_size(base, options.writeBufferBytes)
        rocksdb_options_set_max_total_wal_size(base, UInt64(max(Self.maxLogBytes, options.writeBufferBytes)))
        rocksdb_options_set_skip_stats_update_on_db_open(base, 1)
        rocksdb_options_set_keep_log_file_num(base, 2)
        rocksdb_options_set_stats_dump_period_sec(base, 0)
        if recovery == .strict {
            rocksdb_options_set_wal_recovery_mode(base, Int32(rocksdb_tolerate_corrupted_tail_records_recovery))
        }
        if recovery == .ignoringTableFiles { rocksdb_options_set_paranoid_checks(base, 0) }
        database = Self.adding(Self.optionalOptionsFile, to: Self.adding(Self.logTracking, to: base))
        InfoLog.disable(in: database)
        let cache = cache
        tables = columns.map { Self.table($0, cache: cache, options) }
    }

    /// Makes RocksDB track its write-ahead logs, and refuse to open a database that has lost one. Otherwise the tables
    /// could become inconsistent with each other. The C API has no setter for this option, or for the next.
    private static let logTracking: String = "track_and_verify_wals_in_manifest=true"

    /// The node never reads the OPTIONS file, and some versions can't write it (see `InfoLog`).
    private static let optionalOptionsFile: String = "fail_if_options_file_error=false"

    /// Returns `options` with the settings in `text`, and frees the original. If this RocksDB version can't parse the
    /// text, returns `options` unchanged.
    private static func adding(_ text: String, to options: OpaquePointer!) -> OpaquePointer {
        let changed: OpaquePointer = rocksdb_options_create()
        var error: UnsafeMutablePointer<CChar>?
        rocksdb_get_options_from_string(options, text, changed, &error)
        rocksdb_options_destroy(error == nil ? options : changed)
        guard let error else { return changed }
        rocksdb_free(error)
        return options
    }

    deinit {
        for table in tables { rocksdb_options_destroy(table) }
        rocksdb_options_destroy(database)
        rocksdb_cache_destroy(cache)
    }

    private static func table(_ column: Column?, cache: OpaquePointer, _ options: RocksOptions) -> OpaquePointer? {
        guard let table = rocksdb_options_create() else { return nil }
        let isText = column?.isCompressible ?? false
        let isOnlyScanned = column?.isOnlyScanned ?? false
        rocksdb_options_set_compression(table, Int32(isText ? rocksdb_lz4_compression : rocksdb_no_compression))
        rocksdb_options_set_write_buffer_size(table, options.writeBufferBytes / 2)
        rocksdb_options_set_level_compaction_dynamic_level_bytes(table, 1)
        // Twice the default, because each compaction of level 0 also rewrites the base level below it.
        rocksdb_options_set_level0_file_num_compaction_trigger(table, 8)
        // For the same reason, the base level is about as large as level 0.
        rocksdb_options_set_max_bytes_for_level_base(table, UInt64(max(options.writeBufferBytes, 16 << 20)))
        let blocks = rocksdb_block_based_options_create()
        rocksdb_block_based_options_set_block_cache(blocks, cache)
        if !isOnlyScanned {
            // The table options own the filter from here on.
            rocksdb_block_based_options_set_filter_policy(
                blocks, rocksdb_filterpolicy_create_bloom_full(bloomBitsPerKey))
        }
        // Partition indices and filters. A whole filter for a million keys is larger than a cache shard, so each lookup
        // would read it from the file again, which takes 400 microseconds.
        rocksdb_block_based_options_set_index_type(
            blocks, Int32(rocksdb_block_based_table_index_type_two_level_index_search))
        rocksdb_block_based_options_set_partition_filters(blocks, 1)
        rocksdb_block_based_options_set_pin_top_level_index_and_filter(blocks, 1)
        // Keeps indices and filters in the cache, so that the cache's size bounds them too.
        rocksdb_block_based_options_set_cache_index_and_filter_blocks(blocks, 1)
        rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(blocks, 1)
        rocksdb_block_based_options_set_format_version(blocks, 5)
        // Chain blocks and histories are read in sequence; accounts, nodes and indices one at a time.
        rocksdb_block_based_options_set_block_size(blocks, isText || isOnlyScanned ? 16 << 10 : 4 << 10)
        rocksdb_options_set_block_based_table_factory(table, blocks)
        rocksdb_block_based_options_destroy(blocks)
        return adding(memtableOptions(column), to: table)
    }

    private static func memtableOptions(_ column: Column?) -> String {
        var text = ""
        // Most reads that miss the row cache miss the memtable too.
        if column?.isCached == true {
            text += "memtable_whole_key_filtering=true;memtable_prefix_bloom_size_ratio=0.02;"
        }
        // An insertion starts where the last key with the same prefix went, instead of at the top of the skip list.
        if let length = column?.sortedPrefixLength, length > 0 {
            text += "memtable_insert_with_hint_prefix_extractor=fixed:\(length);"
        }
        return text
    }
}
