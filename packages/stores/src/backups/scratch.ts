import { mkdir, readlink, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { Timers } from '@idunn/kernel';
import type { CopyContext } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { letPass } from '@idunn/system';
import { makeDirectory, namesIn } from '@idunn/system/files';
import { unmountBelow } from '../copy/trial/overlays.ts';
import { removeTrialCopy } from '../copy/trial/trial-copy.ts';

/** The time limit for each of copying, packing and unpacking. */
const LIMIT_MS = 6 * 3_600_000;
/** A link to the partial backup that a job writes elsewhere, so that cleanup finds it. */
const DRAFT_LINK = 'draft';

/** One private directory for each running backup or restore. The next daemon deletes whatever is left. */
export class Scratch {
  readonly #root: string;
  readonly #timers: Timers;

  constructor(root: string, timers: Timers) {
    this.#root = root;
    this.#timers = timers;
  }

  pathOf(id: string): string {
    return join(this.#root, id);
  }

  contextOf(id: string, signal: AbortSignal): CopyContext {
    return { activation: id, timers: this.#timers, signal, limitMs: LIMIT_MS };
  }

  /** Makes an empty directory. `draft` is removed with it. */
  async begin(id: string, draft?: string): Promise<string> {
    await makeDirectory(this.#root);
    await letPass(this.#root);
    await this.end(id);
    await mkdir(this.pathOf(id), { mode: 0o700 });
    if (draft !== undefined) await symlink(draft, join(this.pathOf(id), DRAFT_LINK));
    return this.pathOf(id);
  }

  async end(id: string): Promise<void> {
    const draft = await readlink(join(this.pathOf(id), DRAFT_LINK)).catch(() => null);
    // Ignore errors: if the temporary copy could not be created, deleting it may fail too.
    if (draft !== null) await removeTree(draft).catch(() => {});
    await removeTrialCopy(this.pathOf(id));
    unmountBelow(this.pathOf(id));
    await removeTree(this.pathOf(id));
  }

  /** Removes what a dead daemon left. */
  async sweep(): Promise<void> {
    for (const id of await namesIn(this.#root)) await this.end(id);
  }
}
