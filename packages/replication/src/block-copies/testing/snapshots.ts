import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type Outcome, ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { SnapshotRequest, Snapshots, TreeSnapshot } from '@idunn/stores/changes';
import { createRegionKey } from '../../packages/region-key.ts';

const KEY = createRegionKey();
export const regionKeys = async () => [KEY];

/** Copies a store whole for each snapshot. The test cannot write meanwhile, so the copy is of one instant. */
export class PlainSnapshots implements Snapshots {
  taken = 0;
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  async read<T>(
    request: SnapshotRequest,
    _: AbortSignal,
    use: (snapshot: TreeSnapshot) => Promise<T>,
  ): Promise<Outcome<T>> {
    if (request.resumes !== undefined) return ok(await use(request.resumes));
    const [from, path] = [join(request.root, request.path), this.#path];
    await removeTree(path);
    const takenMs = Date.now();
    if (existsSync(from)) execFileSync('cp', ['--archive', from, path]);
    else mkdirSync(path);
    return ok(await use({ id: String(++this.taken), path, takenMs, bytes: 0, frozenMs: 7, cpuMs: 0 }));
  }
}
