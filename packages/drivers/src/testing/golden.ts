import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { removeTree } from '@idunn/kernel/ownership';

/** The releases for which `scripts/golden-files.ts` has written a folder of golden files. */
export const GOLDEN_RELEASES = ['56900372', '5ad3813b', '53424c07', 'a39c0851'] as const;

/** Those whose folder also has the files of `scripts/golden-data.ts`. */
export const GOLDEN_DATA_RELEASES = GOLDEN_RELEASES.slice(1);

/** Those whose folder also has the files of `scripts/golden-app.ts` and `scripts/golden-region.ts`. */
export const GOLDEN_APP_RELEASES = GOLDEN_RELEASES.slice(2);

/** The releases whose folder has the files of `scripts/golden-project.ts`. */
export const GOLDEN_PROJECT_RELEASES = ['6cc5d56c', 'a39c0851'] as const;

/** The releases whose folder has the files of `scripts/golden-region-project.ts`. */
export const GOLDEN_REGION_PROJECT_RELEASES = ['a39c0851'] as const;

/** The commits whose folder has the file of `scripts/golden-restic.ts`. */
export const GOLDEN_RESTIC_RELEASES = ['954f487d', 'a39c0851'] as const;

/** The script's first commit and the two files of its program, which are the same in every release. */
export const GOLDEN_APP = {
  commit: '785e06bf27e102e75b76ee134cd5ebb665cc6507',
  files: [
    ['job.py', 'sha256:1fcc9fdacf159551e3ae969a1be82e85daea2a5d77b039f2af9ae139e0d0ef97'],
    ['main.py', 'sha256:c4396092b5e116c70165d9f09d28c8dffbab7b507726a3aa8944e716625e5217'],
  ],
} as const;

/** A directory that goes with the test. It holds the files of `archive`, with their modes, as this user's. */
export function goldenDirectory(t: TestContext, archive?: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'golden-'));
  t.after(() => removeTree(directory));
  if (archive !== undefined) execFileSync('tar', ['-xpzf', archive, '--no-same-owner', '-C', directory]);
  return directory;
}
