import { Frames } from './frames.ts';
import type { Detached } from './sides.ts';
import type { CountedAs } from './tally.ts';

/** Normal closure, going away, and the code for a close frame without one (RFC 6455, 7.4.1). */
const NORMAL: ReadonlySet<number> = new Set([1000, 1001, 1005]);
/** Protocol error, unsupported data, invalid data, policy violation, message too big. */
const BLAMES_CLIENT: ReadonlySet<number> = new Set([1002, 1003, 1007, 1008, 1009]);

/**
 * Classifies a close code. Libraries and applications define the codes from 3000 on, and mostly follow HTTP, as in 4401
 * or 4500. So among those, only 45xx counts as a server error.
 */
function outcomeOf(code: number): CountedAs {
  if (NORMAL.has(code)) return 'good';
  const isClientFault = BLAMES_CLIENT.has(code) || (code >= 3000 && !(code >= 4500 && code < 4600));
  return isClientFault ? 'clientErrors' : 'serverErrors';
}

/**
 * Reports once how a WebSocket ended, if the service ended it first: by its close code, or as `failed` without a close
 * frame. It ignores a client that closes first, because the service only echoes that code. It also ignores a disconnect
 * by the router, which emits neither `end` nor `error`. It only listens, so call it just before creating the tunnel.
 */
export function watchWebSocketEnd(client: Detached, backend: Detached, report: (ending: CountedAs) => void): void {
  const [fromClient, fromBackend] = [new Frames(), new Frames()];
  let isOver = false;
  const end = (ending: CountedAs): void => {
    const hasClientLeft = fromClient.closing || client.socket.readableEnded || client.socket.destroyed;
    if (!isOver && !hasClientLeft) report(ending);
    isOver = true;
  };
  const readClient = (chunk: Buffer): void => walk(fromClient, chunk);
  const readBackend = (chunk: Buffer): void => {
    walk(fromBackend, chunk);
    if (fromBackend.closeCode !== null) end(outcomeOf(fromBackend.closeCode));
  };
  const broke = (): void => end('failed');
  readClient(client.early);
  readBackend(backend.early);
  client.socket.on('data', readClient);
  backend.socket.on('data', readBackend).on('end', broke).on('error', broke);
}

function walk(frames: Frames, chunk: Buffer): void {
  for (let at = 0; at < chunk.length;) at = frames.walk(chunk, at);
}
