// Remembers what a folder had outside Git at its last `up`. If the file is lost, Idunn names differences instead of
// storing them.
import { randomBytes } from 'node:crypto';
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { digestJson, parseJsonOrNull } from '@idunn/kernel';
import type { Context } from '../../context.ts';
import type { SeenInputs } from './input.ts';

export interface FolderMemory {
  readonly salt: string;
  readonly seen: SeenInputs;
  save(seen: NonNullable<SeenInputs>): Promise<void>;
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

  async function write(seen: NonNullable<SeenInputs>): Promise<void> {
    if (JSON.stringify(seen) === JSON.stringify(stored?.seen)) return;
    // Some forms of sudo keep HOME. Root must not leave its own directories there.
    const isBorrowed = environment.root && !environment.variable('XDG_STATE_HOME');
    if (isBorrowed && (await stat(environment.home)).uid !== 0) return;
    await mkdir(dirname(file), { recursive: true, mode: 0o700 });
    await writeFile(file, JSON.stringify({ salt, seen }), { mode: 0o600 });
  }
  return { salt, seen: stored?.seen ?? null, save: (seen) => write(seen).catch(() => undefined) };
}
