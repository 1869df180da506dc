import { mkdirSync } from 'node:fs';
import { open, rename, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { StateStore } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { pinSync } from '@idunn/kernel/ownership';
import { pinDirectory } from '@idunn/kernel/state-files';
import { makeDirectory } from '@idunn/system/files';
import { syncDirectory } from '../sqlite-lease/claim-file.ts';
import type { BackupFile } from './directory.ts';
import type { BackupFacts } from './manifest.ts';
import { runArchiver } from './run-archiver.ts';
import type { Scratch } from './scratch.ts';

export interface AssembleRequest {
  /** Names the scratch directory and the temporary file. */
  readonly id: string;
  readonly stores: readonly StateStore[];
  /** The output file, whose directory must exist. An existing file is replaced. */
  readonly file: string;
  /** Writes one store into the empty directory `work`, and returns its path. */
  fetch(store: StateStore, work: string): Promise<Outcome<string>>;
  /** Called after all stores are fetched. */
  facts(): Promise<Outcome<BackupFacts>>;
}

/** Builds a backup from stores that are fetched instead of copied from a live state. */
export async function assembleBackup(
  scratch: Scratch,
  request: AssembleRequest,
  signal: AbortSignal,
): Promise<Outcome<BackupFile>> {
  const { id, file } = request;
  const draft = join(dirname(file), `.${id}.partial`);
  try {
    const top = await scratch.begin(id, draft);
    const copy = join(top, 'state');
    await (await open(draft, 'wx', 0o600)).close();
    await makeDirectory(copy);
    // Place each store before any store nested in it.
    for (const store of request.stores.toSorted((a, b) => a.path.length - b.path.length)) {
      const work = join(top, 'stores', store.id);
      await makeDirectory(work);
      const fetched = await request.fetch(store, work);
      if (!fetched.ok) return fetched;
      await moveInto(copy, store.path, fetched.value);
    }
    const facts = await request.facts();
    if (!facts.ok) return facts;
    const context = scratch.contextOf(id, signal);
    const packed = await runArchiver({ kind: 'pack', copy, file: draft, facts: facts.value }, context);
    if (!packed.ok) return packed;
    await rename(draft, file);
    syncDirectory(dirname(file));
    return ok({ file, bytes: (await stat(file)).size, manifest: packed.value });
  } catch (error) {
    return refused(refusal('backup-failed', `${file} could not be made: ${messageOf(error)}.`));
  } finally {
    await scratch.end(id);
  }
}

/** Moves a store into the copy without following links, which a program may have left in its path. */
async function moveInto(copy: string, path: string, from: string): Promise<void> {
  using above = pinDirectory(copy, dirname(path), (name) => {
    mkdirSync(name, 0o700);
    return pinSync(name);
  });
  if (above === null) throw new Error(`${copy} has gone`);
  await rename(from, join(above.path, basename(path)));
}
