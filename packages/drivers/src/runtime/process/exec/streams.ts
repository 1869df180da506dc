import { chmodSync, closeSync, constants, fchownSync, openSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Readable, Writable } from 'node:stream';
import { libc } from '@idunn/kernel/ownership';
import { makeFifo } from '@idunn/system/files';
import type { RunsAs } from '@idunn/system/user/setpriv';
import type { ExecStreams } from '../../supervisor/executing.ts';
import type { Attached, Pipes, StandardStream } from '../../supervisor/joining.ts';

/** Standard streams opened for a command that has not started yet. */
export interface OpenedStreams {
  readonly hasTerminal: boolean;
  readonly stdio: readonly [StandardStream, StandardStream, StandardStream];
  /** The paths at which a command opens the streams if it is not the daemon's child. Pipes have no paths. */
  readonly paths?: Attached['streams'];
  /** Call after the command is spawned. */
  attach(pipes: Pipes): ExecStreams;
  /** Call when no process holds the streams. Buffered output can still be read. */
  close(): void;
}

type Pipe = { readonly read: number; readonly write: number } | null;

const CLOSE_ON_EXEC = 0o2_000_000;

/** Changes the owner, because a program needs permission to open `/dev/stdout`. */
export function giveDescriptor(descriptor: number, runs: RunsAs | null): void {
  if (runs !== null) fchownSync(descriptor, runs.uid, runs.gid);
}

/** Uses real pipes where possible. Node's "pipes" are sockets, which cannot be opened as `/dev/stdin`. */
export const openPipes = (runs: RunsAs | null): OpenedStreams =>
  streamsOver([pipe(runs), pipe(runs), pipe(runs)], true);

/** Fifos whose paths begin with `stem`, which is in a private directory. */
export async function openFifos(stem: string): Promise<OpenedStreams> {
  const paths = [`${stem}.stdin`, `${stem}.stdout`, `${stem}.stderr`] as const;
  for (const path of paths) {
    await makeFifo(path);
    chmodSync(path, 0o666);
  }
  const ends = (path: string): Pipe => ({
    read: openSync(path, constants.O_RDONLY | constants.O_NONBLOCK),
    write: openSync(path, constants.O_WRONLY | constants.O_NONBLOCK),
  });
  const streams = streamsOver([ends(paths[0]), ends(paths[1]), ends(paths[2])], false);
  const close = (): void => {
    streams.close();
    for (const path of paths) rmSync(path, { force: true });
  };
  return { ...streams, paths, close };
}

/**
 * Builds the streams from three pipes. A command that does not inherit its ends opens them later by path, so the daemon
 * keeps those ends open too until the command has ended.
 */
function streamsOver([input, output, errors]: readonly [Pipe, Pipe, Pipe], isInherited: boolean): OpenedStreams {
  const theirs = [input?.read, output?.write, errors?.write];
  const ours = [input?.write, output?.read, errors?.read];
  const closeAll = (descriptors: (number | undefined)[]): void => {
    for (const descriptor of descriptors.splice(0)) if (descriptor !== undefined) closeSync(descriptor);
  };
  const reading = (fd: number): Readable => new Socket({ fd, readable: true, writable: false });
  let stdin: Writable | null = null;
  return {
    hasTerminal: false,
    stdio: [input?.read ?? 'pipe', output?.write ?? 'pipe', errors?.write ?? 'pipe'],
    attach(pipes) {
      if (isInherited) closeAll(theirs);
      ours.length = 0;
      const sink = input === null ? pipes.stdin : new Socket({ fd: input.write, readable: false, writable: true });
      const stdout = output === null ? pipes.stdout : reading(output.read);
      if (sink === null || stdout === null) throw new TypeError('a command has its standard streams');
      stdin = sink.on('error', () => {});
      return {
        hasTerminal: false,
        stdout,
        stderr: errors === null ? pipes.stderr : reading(errors.read),
        write: (bytes) => new Promise((resolve) => void sink.write(bytes, (error) => resolve(!error))),
        endInput: () => void sink.end(),
        resize: () => {},
      };
    },
    close() {
      closeAll(theirs);
      closeAll(ours);
      stdin?.destroy();
    },
  };
}

function pipe(runs: RunsAs | null): Pipe {
  const ends = new Int32Array(2);
  if (libc()?.pipe2(ends, CLOSE_ON_EXEC) !== 0) return null;
  const [read = -1, write = -1] = ends;
  giveDescriptor(read, runs);
  return { read, write };
}
