import { mkdir, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import { decline } from '@idunn/install/system';
import { removeTree } from '@idunn/kernel/ownership';
import { outputOf } from '@idunn/kernel/programs';

const git = (...words: readonly string[]): Promise<string> => outputOf('git', words);

/**
 * Creates a missing local origin. Each target that uses it has a bundle with one ref, as that target last fetched it.
 * The repository is renamed into place once it is complete.
 */
export async function repositoryFromBundles(
  path: string,
  bundles: readonly { readonly ref: string; readonly bundle: string }[],
): Promise<Answer<unknown>> {
  const draft = `${path}.idunn-partial`;
  const isBare = path.endsWith('.git');
  // The daemon reads these files as another user.
  const umask = process.umask(0o022);
  try {
    await mkdir(dirname(path), { recursive: true });
    await removeTree(draft);
    const tips = new Map<string, string>();
    for (const { ref, bundle } of bundles) {
      const [commit = '', head = ''] = (await git('bundle', 'list-heads', bundle)).trim().split(' ');
      const format = `--object-format=${commit.length === 64 ? 'sha256' : 'sha1'}`;
      if (tips.size === 0) await git('init', '--quiet', format, ...(isBare ? ['--bare'] : []), draft);
      await git('-C', draft, 'fetch', '--quiet', bundle, head);
      const before = tips.get(ref);
      const isBehind =
        before !== undefined && (await git('-C', draft, 'rev-list', '-1', `${before}..${commit}`)) === '';
      if (!isBehind) tips.set(ref, commit);
    }
    for (const [ref, commit] of tips) await git('-C', draft, 'update-ref', ref, commit);
    const branch = [...tips.keys()].find((ref) => ref.startsWith('refs/heads/'));
    if (branch !== undefined) await git('-C', draft, 'symbolic-ref', 'HEAD', branch);
    if (branch !== undefined && !isBare) await git('-C', draft, 'reset', '--quiet', '--hard');
    return answered(await rename(draft, path));
  } catch (error) {
    const remedy = `Clone the repository to ${path} yourself, or change source.origin in the binding.`;
    return decline('files-unusable', `The repository ${path} cannot be made: ${String(error).trim()}`, { remedy });
  } finally {
    process.umask(umask);
  }
}
