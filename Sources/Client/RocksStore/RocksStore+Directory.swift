import Files

extension RocksStore: KeptInDirectory {}
