// Remembers what a folder had outside Git at its last `up`. If the file is lost, Idunn asks about differences instead
// of storing them.
import { randomBytes } from 'node:crypto';
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { digestJson, parseJsonOrNull } from '@idunn/kernel';
import type { Context } from '../../context.ts';
import type { SeenInputs } from './input.ts';

interface Remembered {
  readonly seen: SeenInputs;
  /**
   * By key, what the server had before the last `up` stored an input. A failed `up` puts that back, which must not
   * look like an `idunn env set`. Empty once that `up` has succeeded.
   */
  readonly replaced: Readonly<Record<string, string | null>>;
  /** The paths that the server got from this folder: `.` after a first `up`, and each path of `--store`. */
  readonly supplied: readonly string[];
}

export interface FolderMemory extends Remembered {
  readonly salt: string;
  save(remembered: Remembered): Promise<void>;
}

/** What the folder would have seen if its last `up` had stored nothing. */
export function seenBeforeStoring({ seen, replaced }: Remembered): SeenInputs {
  const entries = Object.entries({ ...seen, ...replaced }).flatMap(([key, one]) => (one === null ? [] : [[key, one]]));
  return seen && Object.fromEntries(entries);
}

/** Call it once a deployment from this folder has succeeded. */
export async function confirmStored(context: Context, target: string, top: string): Promise<void> {
  const memory = await openMemory(context, target, top);
  if (Object.keys(memory.replaced).length > 0) await memory.save({ ...memory, replaced: {} });
}

/** The file is not in the folder, because a build or a web server could hand out its fingerprints of secrets. */
export async function openMemory(
  { environment, server, located }: Context,
  target: string,
  top: string,
): Promise<FolderMemory> {
  const state = environment.variable('XDG_STATE_HOME') ?? join(environment.home, '.local/state');
  const name = digestJson([server?.destination ?? located.directory, target, top]).slice(7, 39);
  const file = join(state, 'idunn/folders', `${name}.json`);
  const read: Partial<FolderMemory> = Object(parseJsonOrNull(await readFile(file, 'utf8').catch(() => '')));
  const stored = typeof read.salt === 'string' && read.salt.length >= 16 ? read : null;
  const salt = stored?.salt ?? randomBytes(16).toString('hex');

  async function write({ seen, replaced, supplied }: Remembered): Promise<void> {
    const text = JSON.stringify({ salt, seen, replaced, supplied });
    if (text === JSON.stringify(stored)) return;
    // Some forms of sudo keep HOME. Root must not leave its own directories there.
    const isBorrowed = environment.root && !environment.variable('XDG_STATE_HOME');
    if (isBorrowed && (await stat(environment.home)).uid !== 0) return;
    await mkdir(dirname(file), { recursive: true, mode: 0o700 });
    await writeFile(file, text, { mode: 0o600 });
  }
  return {
    salt,
    seen: stored?.seen ?? null,
    replaced: stored?.replaced ?? {},
    supplied: stored?.supplied ?? [],
    save: (remembered) => write(remembered).catch(() => undefined),
  };
}
