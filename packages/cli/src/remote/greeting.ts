import { Duplex, type Readable, type Writable } from 'node:stream';
import type { Answer, Located } from '@idunn/client';

/*
 * How the command talks to the bridge, over the standard streams of one ssh. The command sends one line of JSON, a
 * `BridgeRequest`. The bridge answers one line: `idunn-bridge/VERSION` and a `BridgeGreeting`. From then on both speak
 * HTTP/2, whose streams each carry one connection to the API. HTTP/2 is there only to share the pipe fairly.
 * If the greeting offers it, a stream with a path runs a command (`command-stream.ts`) or carries a file (`files.ts`).
 */

/** The only text that the server's shell sees. It contains no user input. */
export const BRIDGE_COMMAND = `sh -c 'PATH="$PATH:$HOME/.local/bin" exec idunn bridge'`;

/**
 * A plain command, so that a sudoers line can name it. Standard input belongs to the bridge, so sudo must not prompt.
 */
export const SUDO_BRIDGE_COMMAND = 'sudo -n idunn bridge';

export const BRIDGE_VERSION = 1;

export interface BridgeRequest {
  readonly fleet: string | null;
  /** A tenant's socket on the server, which the bridge uses in place of a fleet. */
  readonly socket?: string;
  /** For `setup`, which creates the fleet. */
  readonly mayLackFleet?: true;
}

/** `runsCommands` is missing before 0.2.0, and false for a tenant or a key that is restricted or tied to one fleet. */
export type BridgeGreeting = Answer<Located> & { readonly runsCommands?: boolean; readonly isTenant?: true };

export const greetingLine = (greeting: BridgeGreeting): string =>
  `idunn-bridge/${BRIDGE_VERSION} ${JSON.stringify(greeting)}\n`;

/** Not anchored, because a login script's earlier output may lack a final newline. */
export const GREETING = /idunn-bridge\/(\d+) (.*)\n/;

/** How many bytes may be in flight, so that an upload to a distant server runs at line speed. */
export const WINDOW_BYTES = 1024 * 1024;

/** More output than any reasonable login script prints. */
export const CHATTER_LIMIT_BYTES = 64 * 1024;

/**
 * Reads up to the end of the first match, and leaves the rest in the stream. Without a match, returns the text up to
 * the stream's end or the limit.
 */
export function readThrough(input: Readable, pattern: RegExp): Promise<{ found: string[] | null; text: string }> {
  const { promise, resolve } = Promise.withResolvers<{ found: string[] | null; text: string }>();
  let bytes = Buffer.alloc(0);
  const finish = (found: string[] | null): void => {
    input.off('readable', read).off('close', ended).off('end', ended);
    resolve({ found, text: bytes.toString('utf8') });
  };
  const ended = (): void => finish(null);
  const read = (): void => {
    for (let chunk: unknown = input.read(); chunk instanceof Buffer; chunk = input.read()) {
      bytes = Buffer.concat([bytes, chunk]);
      // Decode one character per byte, so that the match index is a byte offset.
      const match = pattern.exec(bytes.toString('latin1'));
      if (match === null && bytes.length <= CHATTER_LIMIT_BYTES) continue;
      finish(match?.map((part) => Buffer.from(part, 'latin1').toString('utf8')) ?? null);
      if (match !== null) input.unshift(bytes.subarray(match.index + match[0].length));
      return;
    }
  };
  input.on('readable', read).on('close', ended).on('end', ended);
  return promise;
}

/**
 * Joins two pipes into one connection, which is destroyed as soon as either pipe ends. It is never half closed, because
 * Node's HTTP/2 fails an assertion if it writes to a stream that is shutting down. Destroy it to end its session.
 */
export function joined(input: Readable, output: Writable): Duplex {
  const pipe = new Duplex({
    read: () => void input.resume(),
    write: (bytes: Buffer, _encoding, done) => void output.write(bytes, () => done()),
  });
  const end = (): void => void pipe.destroy();
  input.on('data', (bytes: Buffer) => pipe.push(bytes) || input.pause());
  input.on('end', end).on('close', end).on('error', end);
  output.on('error', end);
  return pipe;
}

/** Returns `undefined` for invalid JSON. */
export function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}
