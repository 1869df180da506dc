import { createReadStream } from 'node:fs';
import { lstat, readdir, readFile, readlink, realpath } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type Ignoring, ignoring } from '@idunn/kernel/dockerfile';
import { type Pack, pack } from 'tar-stream';

/** The name of the rewritten Dockerfile in the context. */
export const BUILD_FILE = '.idunn-dockerfile';
const IGNORE_FILES = ['.dockerignore', '.containerignore'];
const TEXT_LIMIT_BYTES = 1_048_576;

/** The real path; `null` if it is missing, or a link leads out of the tree. */
export async function inTree(tree: string, path: string): Promise<string | null> {
  const real = await realpath(join(tree, path)).catch(() => null);
  return real === tree || real?.startsWith(tree + sep) === true ? real : null;
}

/** Reads a file of the source tree. `null` if it is not a regular file of at most 1 MiB. */
export async function textInTree(tree: string, path: string): Promise<string | null> {
  const file = await inTree(tree, path);
  if (file === null) return null;
  const found = await lstat(file);
  return found.isFile() && found.size <= TEXT_LIMIT_BYTES ? readFile(file, 'utf8') : null;
}

/** The Dockerfile's own ignore file comes before that of the context. */
export async function ignoringOf(tree: string, dockerfile: string, context: string): Promise<Outcome<Ignoring>> {
  for (const path of [`${dockerfile}.dockerignore`, ...IGNORE_FILES.map((name) => join(context, name))]) {
    const text = await textInTree(tree, path);
    try {
      if (text !== null) return ok(ignoring(text));
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      return refused(refusal('dockerfile-unusable', `${path} has a pattern whose [range] is not valid.`));
    }
  }
  return ok(ignoring(''));
}

/** A tar stream of what `fill` adds. */
export function tarOf(fill: (tar: Pack) => Promise<void>): Readable {
  const tar = pack();
  fill(tar).then(
    () => tar.finalize(),
    (error: Error) => tar.destroy(error),
  );
  return Readable.from(tar, { objectMode: false });
}

/** Adds the Dockerfile, and an ignore file that keeps it out of `COPY . .`. */
export function addDockerfile(tar: Pack, text: string): void {
  tar.entry({ name: BUILD_FILE }, text);
  tar.entry({ name: '.dockerignore' }, `${BUILD_FILE}\n.dockerignore\n`);
}

/** Adds the files that are not ignored, with the modes of an ordinary checkout. Follows no symlink. */
export async function addDirectory(tar: Pack, top: string, rules: Ignoring, below = ''): Promise<void> {
  for (const child of (await readdir(join(top, below))).sort()) {
    const name = join(below, child);
    if (name === BUILD_FILE || IGNORE_FILES.includes(name)) continue;
    const path = join(top, name);
    const [found, isIgnored] = [await lstat(path), rules.ignores(name)];
    const header = { name, mtime: found.mtime, mode: found.mode & 0o100 ? 0o755 : 0o644 };
    if (found.isDirectory()) {
      if (!isIgnored) tar.entry({ ...header, type: 'directory' });
      if (!isIgnored || rules.hasExceptions) await addDirectory(tar, top, rules, name);
    } else if (isIgnored) continue;
    else if (found.isSymbolicLink()) tar.entry({ ...header, type: 'symlink', linkname: await readlink(path) });
    else if (found.isFile()) await pipeline(createReadStream(path), tar.entry({ ...header, size: found.size }));
  }
}
