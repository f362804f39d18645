extension RandomAccessCollection where Index == Int {
    /// Returns the index of the first element that satisfies a predicate, or `endIndex`. All later ones must satisfy it too.
    ///
    /// - Complexity: O(log n).
    func partitioningIndex(where belongsInSecondPart: (Element) -> Bool) -> Int {
        var (low, high): (Int, Int) = (startIndex, endIndex)
        while low < high {
            let middle: Int = (low + high) / 2
            if belongsInSecondPart(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
