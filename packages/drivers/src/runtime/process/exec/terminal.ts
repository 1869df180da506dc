import { closeSync, constants, openSync, readSync, writeSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { ReadStream } from 'node:tty';
import { isErrno, pause, type Timers } from '@idunn/kernel';
import { libc } from '@idunn/kernel/ownership';
import type { RunsAs } from '@idunn/system/user/setpriv';
import type { WindowSize } from '../../supervisor/executing.ts';
import { giveDescriptor, type OpenedStreams } from './streams.ts';

/** `TIOCSWINSZ` of Linux. */
const SET_WINDOW_SIZE = 0x5414n;
/** The pause before writing again to a terminal whose buffer is full. */
const RETRY_MS = 10;
/** An upper bound on a terminal's buffer. */
const REST_LIMIT_BYTES = 262_144;

/**
 * Opens a new pseudo-terminal; `null` without `node:ffi`. The command never gets the caller's terminal, which a
 * leftover process could keep reading.
 */
export function openTerminal(size: WindowSize, runs: RunsAs | null, timers: Timers): OpenedStreams | null {
  const calls = libc();
  if (calls === null) return null;
  const master = openSync('/dev/ptmx', constants.O_RDWR | constants.O_NOCTTY | constants.O_NONBLOCK);
  const name = Buffer.alloc(64);
  if (calls.unlockpt(master) !== 0 || calls.ptsname_r(master, name, BigInt(name.length)) !== 0) {
    closeSync(master);
    return null;
  }
  const path = name.toString('utf8', 0, name.indexOf(0));
  // Keep the slave side open: Node treats a hang-up as end of output even if some is unread.
  const slave = openSync(path, constants.O_RDWR | constants.O_NOCTTY);
  giveDescriptor(slave, runs);
  const reader = new ReadStream(master).on('error', () => {});
  const stdout = reader.pipe(new PassThrough(), { end: false });
  const resize = ({ rows, columns }: WindowSize): void => {
    if (!reader.destroyed) calls.ioctl(master, SET_WINDOW_SIZE, Uint16Array.of(rows, columns, 0, 0));
  };
  resize(size);

  /** Writes to the descriptor directly, because Node's stream blocks the whole process when the terminal is full. */
  async function write(bytes: Buffer): Promise<boolean> {
    for (let at = 0; at < bytes.length;) {
      if (reader.destroyed) return false;
      try {
        at += writeSync(master, bytes, at);
      } catch (error) {
        if (!isErrno(error, 'EAGAIN')) return false;
        await pause(timers, RETRY_MS);
      }
    }
    return true;
  }

  return {
    hasTerminal: true,
    stdio: [slave, slave, slave],
    paths: [path, path, path],
    attach: () => ({ hasTerminal: true, stdout, stderr: null, write, endInput: () => {}, resize }),
    close() {
      reader.unpipe(stdout);
      const buffered: Buffer[] = [];
      for (let chunk: unknown = reader.read(); chunk instanceof Buffer; chunk = reader.read()) buffered.push(chunk);
      stdout.end(Buffer.concat([...buffered, ...(reader.destroyed ? [] : [restOf(master)])]));
      reader.destroy();
      closeSync(slave);
    },
  };
}

function restOf(master: number): Buffer {
  const rest = Buffer.allocUnsafe(REST_LIMIT_BYTES);
  let length = 0;
  try {
    for (let read = 1; read > 0; length += read) read = readSync(master, rest, length, rest.length - length, null);
  } catch (error) {
    if (!isErrno(error, 'EAGAIN', 'EIO')) throw error;
  }
  return rest.subarray(0, length);
}
