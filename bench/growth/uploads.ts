import { existsSync, mkdtempSync, renameSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Scope } from '../../tests/e2e/lib/fleet.ts';
import { run } from '../router/programs.ts';
import { fill } from './service.ts';

const IN_FOLDER = 100;

/** Puts so many uploads into a state until the scope of that turn ends. */
export type LendUploads = (turn: Scope, stateRoot: string, count: number) => Promise<void>;

/** Each number of uploads is written once, and moves from one contestant to the next. */
export function sharedUploads(scope: Scope, base: string): LendUploads {
  const home = mkdtempSync(join(base, 'uploads-'));
  scope.after(() => rm(home, { recursive: true }));
  return async (turn, stateRoot, count) => {
    const [kept, lent] = [join(home, String(count)), join(stateRoot, 'uploads/earlier')];
    if (!existsSync(kept)) await fill(kept, count, IN_FOLDER);
    renameSync(kept, lent);
    // Uploads belong to the service's user, who would have written them.
    await run(['chown', '--recursive', `--reference=${dirname(lent)}`, lent]);
    turn.after(() => Promise.resolve(renameSync(lent, kept)));
  };
}
