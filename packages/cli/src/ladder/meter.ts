import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Progress } from '@idunn/ladder';
import type { Environment } from '../edge/environment.ts';

const STEP_MS = 500;

/** Shows the bytes and rate of a long operation. Redrawn on a terminal. Elsewhere only the final line is printed. */
export interface Meter {
  readonly progress: Progress;
  end(): void;
}

export function meter(environment: Environment, what: string): Meter {
  const begunMs = environment.nowMs();
  let bytes = 0;
  const line = (): string => {
    const seconds = Math.max(0.001, (environment.nowMs() - begunMs) / 1_000);
    return `${what}: ${sizeOf(bytes)}, ${sizeOf(bytes / seconds)}/s`;
  };
  const { err } = environment;
  const stop = err.terminal ? environment.every(STEP_MS, () => err.write(`\r\u001b[K${line()}`)) : () => undefined;
  return {
    progress: (content) => {
      bytes = content;
    },
    end() {
      stop();
      // Work that was refused immediately has no rate.
      err.write(`${err.terminal ? '\r\u001b[K' : ''}${bytes === 0 ? '' : `${line()}\n`}`);
    },
  };
}

/** Shows the bytes and rate at which a directory fills, by polling it. For work that reports no progress. */
export async function metered<T>(
  environment: Environment,
  what: string,
  directory: string,
  work: () => Promise<T>,
): Promise<T> {
  const shown = meter(environment, what);
  let looking = false;
  const look = async (): Promise<void> => {
    if (looking) return;
    looking = true;
    shown.progress(await bytesIn(directory).catch(() => 0));
    looking = false;
  };
  const stop = environment.err.terminal ? environment.every(STEP_MS, () => void look()) : () => undefined;
  try {
    return await work();
  } finally {
    stop();
    await look();
    shown.end();
  }
}

/** Sums the sizes of the files below a directory. Unlike Node's recursive `readdir`, it follows no symbolic link. */
async function bytesIn(directory: string): Promise<number> {
  let bytes = 0;
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) bytes += await bytesIn(path);
    else if (entry.isFile()) bytes += (await stat(path)).size;
  }
  return bytes;
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

export function sizeOf(bytes: number): string {
  const power = Math.min(UNITS.length - 1, bytes < 1 ? 0 : Math.floor(Math.log2(bytes) / 10));
  const value = bytes / 1024 ** power;
  return `${power === 0 ? Math.round(value) : value.toFixed(1)} ${UNITS[power]}`;
}
