// Merges two changes of one text with `git merge-file`.
import { join } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { makeDirectory, placePrivate } from '@idunn/system/files';
import { letThrough } from '../bubblewrap/ownership.ts';
import type { Repository } from './objects.ts';

const OUTPUT_LIMIT_BYTES = 4 * 1_024 ** 2;
/** `git merge-file` exits with the number of conflicts, up to this one. */
const MOST_CONFLICTS = 127;

export type ThreeTexts = Readonly<Record<'base' | 'yours' | 'theirs', string>>;

export interface MergedTexts {
  /** A unified diff from `base` to `theirs`, without its header. */
  readonly difference: string;
  /** A conflict is between the lines `<<<<<<< yours` and `>>>>>>> theirs`. */
  readonly merged: string;
  readonly hasConflicts: boolean;
}

/** `directory` holds the texts meanwhile. The daemon owns it, and only Git's account can read them. */
export async function mergeTexts(
  { git, directory, signal }: Repository,
  texts: ThreeTexts,
): Promise<Outcome<MergedTexts>> {
  const { account } = git.reader;
  const run = (...words: string[]) =>
    git.run({ directory: null, words: ['-C', directory, ...words], signal }, OUTPUT_LIMIT_BYTES);
  try {
    await makeDirectory(directory);
    if (account !== null) await letThrough(directory);
    for (const [name, text] of Object.entries(texts))
      await placePrivate(join(directory, name), text, account ?? undefined);
    const diff = await run('diff', '--no-index', '--no-color', '--no-ext-diff', '--text', 'base', 'theirs');
    const merge = await run('merge-file', '--stdout', 'yours', 'base', 'theirs');
    if (diff.exit === null || diff.exit > 1 || merge.exit === null || merge.exit > MOST_CONFLICTS) {
      const reason = `Git could not merge the files: ${merge.stderr || diff.stderr || 'it was stopped'}`;
      return refused(refusal('source-unreachable', reason, { remedy: 'Run idunn doctor, and try again.' }));
    }
    return ok({
      difference: diff.stdout.toString().replace(/^.*?\n(?=@@ )/s, ''),
      merged: merge.stdout.toString(),
      hasConflicts: merge.exit > 0,
    });
  } finally {
    await removeTree(directory);
  }
}
