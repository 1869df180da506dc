import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { Unstaged } from '@idunn/release';

/** The content of a file that was not staged. It is neither YAML nor an env file, so Compose fails if it reads one. */
const PLACEHOLDER = '`not staged`\n';
/**
 * The target of a link that was not staged. No machine has this path. A mount of such a link is refused, and does not
 * become an empty directory.
 */
const OUTSIDE = '/.idunn/outside';
const FILES_AT_ONCE = 256;

/** Creates placeholders for the files and links that were left out of a stage. */
export async function writePlaceholders(tree: string, { files, links }: Unstaged): Promise<void> {
  for (const directory of new Set([...files, ...links].map((path) => dirname(path))))
    mkdirSync(join(tree, directory), { recursive: true });
  for (const path of links) symlinkSync(OUTSIDE, join(tree, path));
  for (const [index, path] of files.entries()) {
    if (index % FILES_AT_ONCE === 0) await setImmediate();
    writeFileSync(join(tree, path), PLACEHOLDER, { flag: 'wx' });
  }
}
