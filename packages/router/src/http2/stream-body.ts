import type { Http2Stream } from 'node:http2';
import type { Framing } from '../http/grammar.ts';
import { NO_BYTES } from '../http/input.ts';
import { writeAndFree } from '../http/large-pieces.ts';
import { writePiece } from '../http/writer.ts';
import type { FaultBarrier } from '../proxy/fault-barrier.ts';
import { headersOf, trailersOf } from './headers.ts';

interface BodySink {
  readonly piece: (piece: Buffer, trailers: string | null) => void;
  readonly broken: () => void;
}

/**
 * Delivers a stream's data while the stream is not paused. A body that differs from its declared length is malformed
 * (RFC 9113, 8.1.1). Forwarded in HTTP/1.1, it would run into the next message.
 */
export function readBody(stream: Http2Stream, framing: Framing, barrier: FaultBarrier, sink: BodySink): void {
  let leftBytes = typeof framing === 'number' ? framing : null;
  let trailers: string | null = '';
  const onData = (piece: Buffer): void => {
    if (leftBytes !== null) leftBytes -= piece.length;
    if (leftBytes !== null && leftBytes < 0) sink.broken();
    else sink.piece(piece, null);
  };
  const onTrailers = (_headers: unknown, _flags: number, raw: readonly string[] = []): void => {
    trailers = trailersOf(raw);
  };
  const onEnd = (): void => {
    // Node also emits `end` for a stream that was reset or lost its connection.
    const isCut = stream.destroyed || (stream.closed && stream.rstCode !== 0);
    if (isCut || trailers === null || (leftBytes ?? 0) !== 0) sink.broken();
    else sink.piece(NO_BYTES, trailers);
  };
  stream.on('data', barrier(onData)).on('trailers', barrier(onTrailers)).on('end', barrier(onEnd));
}

/**
 * Calls `listener` when the peer ends its side cleanly (END_STREAM), even while the stream is paused. Node has no event
 * for this, and emits the same `end` after a reset without an error. So this function wraps `push`: after a reset, Node
 * marks the stream closed before it pushes the end.
 */
export function onEndStream(stream: Http2Stream, listener: () => void): void {
  const push = stream.push.bind(stream);
  stream.push = (piece: Buffer | null): boolean => {
    if (piece === null && !stream.closed && !stream.destroyed) listener();
    return push(piece);
  };
}

/**
 * Returns false if the source should wait for `drain`. Trailers are sent only if the stream was opened with
 * `waitForTrailers`.
 */
export function writeBody(stream: Http2Stream, piece: Buffer, trailers: string | null, barrier: FaultBarrier): boolean {
  if (!stream.writable) return true;
  if (trailers === null) return writePiece(stream, piece);
  // Without a listener, Node ends the stream with no trailers.
  if (trailers !== '')
    stream.once(
      'wantTrailers',
      barrier(() => stream.sendTrailers(headersOf(trailers))),
    );
  if (piece.length > 0) writeAndFree(stream, piece);
  stream.end();
  return true;
}

/**
 * Resets a stream with `destroy`, because `close` would end the body first, and the peer could treat it as complete.
 */
export const resetStream = (stream: Http2Stream): void => void stream.destroy(new Error('given up'));
