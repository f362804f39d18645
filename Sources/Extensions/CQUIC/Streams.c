// Streams and their send queues.

#include "Internal.h"

#ifdef QUIC_IS_BUILT

// Small writes share a chunk. A chunk is freed only when all of it is acknowledged, so large writes are split.
enum { MIN_CHUNK = 2048, MAX_CHUNK = 32768 };

static size_t smaller(size_t one, size_t other) { return one < other ? one : other; }

quic_queue *quic_queue_find(quic_connection *connection, int64_t stream) {
    for (quic_queue *queue = connection->queues; queue < connection->queues + QUIC_MAX_QUEUES; queue++) {
        if (queue->is_used && queue->stream == stream) return queue;
    }
    return NULL;
}

static quic_queue *find_or_add(quic_connection *connection, int64_t stream) {
    for (quic_queue *queue = connection->queues; queue < connection->queues + QUIC_MAX_QUEUES; queue++) {
        if (!queue->is_used) *queue = (quic_queue){.is_used = true, .stream = stream};
        if (queue->stream == stream) return queue;
    }
    return NULL;
}

static bool add_chunk(quic_queue *queue, size_t wanted) {
    size_t capacity = wanted < MIN_CHUNK ? MIN_CHUNK : smaller(wanted, MAX_CHUNK);
    quic_chunk *chunk = malloc(sizeof *chunk + capacity);
    if (!chunk) return false;
    *chunk = (quic_chunk){.capacity = capacity};
    if (queue->last) {
        queue->last->next = chunk;
    } else {
        queue->first = queue->cursor = chunk;
    }
    queue->last = chunk;
    return true;
}

size_t quic_queue_peek(const quic_queue *queue, ngtcp2_vec *vectors) {
    size_t count = 0, offset = queue->cursor_offset;
    for (quic_chunk *chunk = queue->cursor; chunk && count < 2; chunk = chunk->next, offset = 0) {
        if (offset < chunk->length) vectors[count++] = (ngtcp2_vec){chunk->bytes + offset, chunk->length - offset};
    }
    return count;
}

void quic_queue_sent(quic_queue *queue, size_t length, uint64_t now) {
    if (queue->backlog.unacknowledged == queue->backlog.unsent) queue->waiting_since = now;
    queue->backlog.unsent -= length;
    queue->cursor_offset += length;
    while (queue->cursor && queue->cursor_offset > queue->cursor->length) {
        queue->cursor_offset -= queue->cursor->length;
        queue->cursor = queue->cursor->next;
    }
}

void quic_queue_acknowledged(quic_queue *queue, size_t length, uint64_t now) {
    if (length > 0) queue->waiting_since = now;
    queue->backlog.unacknowledged -= length;
    queue->acknowledged += length;
    while (queue->first && queue->acknowledged >= queue->first->length) {
        quic_chunk *chunk = queue->first;
        queue->acknowledged -= chunk->length;
        queue->first = chunk->next;
        if (queue->cursor == chunk) queue->cursor = chunk->next, queue->cursor_offset = 0;
        if (queue->last == chunk) queue->last = NULL;
        free(chunk);
    }
}

void quic_queue_free(quic_queue *queue) {
    for (quic_chunk *chunk = queue->first, *next; chunk; chunk = next) {
        next = chunk->next;
        free(chunk);
    }
}

int64_t quic_stream_open(quic_connection *connection, bool is_bidirectional) {
    if (quic_has_ended(connection)) return -1;
    int64_t stream;
    int error = is_bidirectional ? quic_lib.ngtcp2_conn_open_bidi_stream(connection->conn, &stream, NULL)
                                 : quic_lib.ngtcp2_conn_open_uni_stream(connection->conn, &stream, NULL);
    return error == 0 ? stream : -1;
}

bool quic_stream_write(quic_connection *connection, int64_t stream, const void *bytes, size_t length) {
    quic_queue *queue = find_or_add(connection, stream);
    if (!queue || queue->wants_fin) return false;
    for (size_t offset = 0; offset < length;) {
        if ((!queue->last || queue->last->length == queue->last->capacity) && !add_chunk(queue, length - offset)) return false;
        size_t part = smaller(length - offset, queue->last->capacity - queue->last->length);
        memcpy(queue->last->bytes + queue->last->length, (const uint8_t *)bytes + offset, part);
        queue->last->length += part;
        queue->backlog.unsent += part;
        queue->backlog.unacknowledged += part;
        offset += part;
    }
    return true;
}

void quic_stream_finish(quic_connection *connection, int64_t stream) {
    quic_queue *queue = find_or_add(connection, stream);
    if (queue) queue->wants_fin = true;
}

quic_backlog quic_stream_backlog(quic_connection *connection, int64_t stream) {
    quic_queue *queue = quic_queue_find(connection, stream);
    return queue ? queue->backlog : (quic_backlog){0};
}

void quic_stream_allow(quic_connection *connection, int64_t stream, size_t length) {
    if (quic_has_ended(connection)) return;
    quic_lib.ngtcp2_conn_extend_max_stream_offset(connection->conn, stream, length);
    quic_lib.ngtcp2_conn_extend_max_offset(connection->conn, length);
}

#endif
