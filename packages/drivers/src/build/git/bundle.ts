import { createWriteStream } from 'node:fs';
import { rename } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { type Outcome, ok } from '@idunn/kernel';
import { unlinkIfThere } from '@idunn/system/files';
import type { Repository } from './objects.ts';
import { HEAD, unreachable } from './origin.ts';

/** Replaces `file` by a Git bundle of the cache's last fetched commit, with its whole history. */
export async function writeBundle({ git, directory, signal }: Repository, file: string): Promise<Outcome<'written'>> {
  const draft = `${file}.partial`;
  try {
    const call = { directory, words: ['bundle', 'create', '--quiet', '-', HEAD], signal };
    const { exit, stderr } = await git.stream(call, (stdout) =>
      pipeline(stdout, createWriteStream(draft, { mode: 0o600, flush: true })),
    );
    if (exit !== 0 || signal.aborted) return unreachable(directory, stderr, signal);
    await rename(draft, file);
    return ok('written');
  } finally {
    await unlinkIfThere(draft);
  }
}
