import StarlingBlocks
import StarlingEthNode
import StarlingJSONRPC
import StarlingRLP
import StarlingStorage

extension RPCMethod {
    /// Serves blob cells, for consensus clients that custody only some columns of each blob (EIP-7594).
    static let getCells = RPCMethod(
        "engine_getBlobsV4", ["versionedHashes", "cells"],
        "Cells of blobs of the pool's transactions, each with its proof; null for an unknown blob. `cells` has a bit for each of the "
            + "128 cells."
    ) { (context, arguments) async throws(RPCError) in
        let hashes = try arguments.value(0) { (json) throws(ArgumentError) in try json.hashes() }
        guard hashes.count <= 128 else { throw .tooLargeRequest("\(hashes.count) blobs") }
        let mask = try arguments.value(1) { (json) throws(ArgumentError) in try CellMask(json) }
        let head = try await context.snapshot().chain.status.head
        // Before Osaka, blobs have no cell proofs.
        guard context.node.profile.config.fork(number: head.number, time: head.timestamp) >= .osaka else { return nil }
        let blobs = await context.node.pooledBlobs(Set(hashes), version: 1)
        return try await context.read(.lookup) { (_) throws(RPCError) in
            var results: [JSON] = []
            for hash in hashes { results.append(try blobs[hash]?.json(mask.indices) ?? nil) }
            return .array(results)
        }
    }
}

extension CellMask {
    fileprivate init(_ json: JSON) throws(ArgumentError) {
        var writer = RLPWriter()
        writer.write(try json.bytes())
        var reader = RLPReader(writer.bytes)
        do throws(RLPError) { self = try reader.read() } catch {
            throw ArgumentError("custody bitmap: 16 bytes are expected")
        }
    }
}

extension ProvenBlob {
    /// `BlobCellsAndProofsV1`.
    fileprivate func json(_ indices: [Int]) throws(RPCError) -> JSON {
        // The first half of the cells is the blob itself.
        var cells = Array(blob)
        if let last = indices.last, last >= BlobSidecar.dataCells {
            do throws(BlobVerifierError) { cells = try KZGVerifier().cells(of: blob) } catch {
                throw .internalError("\(error)")
            }
        }
        let size = BlobSidecar.bytesPerCell
        return [
            "blob_cells": .array(indices.map { .data(cells[$0 * size..<($0 + 1) * size]) }),
            "proofs": .array(indices.map { .data(proofs[proofs.startIndex + $0]) }),
        ]
    }
}
