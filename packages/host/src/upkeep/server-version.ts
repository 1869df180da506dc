import type { StateContract } from '@idunn/config';
import { readPlainFile } from '@idunn/kernel';
import { pinDirectory } from '@idunn/kernel/state-files';

/**
 * Reads the version that a server's start script recorded. The server's user owns the path, so no symlink is followed.
 */
export async function serverVersionIn({ root }: StateContract): Promise<string | null> {
  using data = pinDirectory(root, 'server/data');
  const note = data && (await readPlainFile(`${data.path}/idunn-version`, { limitBytes: 256 }));
  return /^\w+ ([\d.]+)\n$/.exec(note?.toString() ?? '')?.[1] ?? null;
}
