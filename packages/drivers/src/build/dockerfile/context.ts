import { lstat, readdir, readFile, readlink, realpath } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type Ignoring, ignoring } from '@idunn/kernel/dockerfile';
import { fileChunks } from '@idunn/kernel/helper';
import type { AddEntry } from '@idunn/release/tar';

/** The name of the rewritten Dockerfile in the context. */
export const BUILD_FILE = '.idunn-dockerfile';
export const IGNORE_FILES: readonly string[] = ['.dockerignore', '.containerignore'];
const TEXT_LIMIT_BYTES = 1_048_576;

type IgnoreFile = Ignoring & { readonly text: string };

export interface BuildContext {
  readonly directory: string;
  readonly rules: IgnoreFile;
  /** Further files by name: the here-documents of `COPY`, for a builder that has none. */
  readonly files: ReadonlyMap<string, string>;
}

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

/** Reads a build's ignore rules. The Dockerfile's own ignore file takes precedence over the context's. */
export async function ignoringOf(tree: string, dockerfile: string, context: string): Promise<Outcome<IgnoreFile>> {
  for (const path of [`${dockerfile}.dockerignore`, ...IGNORE_FILES.map((name) => join(context, name))]) {
    const text = await textInTree(tree, path);
    try {
      if (text !== null) return ok({ ...ignoring(text), text });
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      return refused(refusal('dockerfile-unusable', `${path} has a pattern whose [range] is not valid.`));
    }
  }
  return ok({ ...ignoring(''), text: '' });
}

/** Adds the Dockerfile, and an ignore file that keeps it out of `COPY . .`. */
export async function addDockerfile(add: AddEntry, text: string): Promise<void> {
  await add({ name: BUILD_FILE }, text);
  await add({ name: '.dockerignore' }, `${BUILD_FILE}\n.dockerignore\n`);
}

/** Adds the files that are not ignored or skipped, with the modes of an ordinary checkout. Follows no symlink. */
export async function addContext(
  add: AddEntry,
  { directory, rules, files }: BuildContext,
  skips: (name: string) => boolean,
): Promise<void> {
  async function addDirectory(below: string): Promise<void> {
    for (const child of (await readdir(join(directory, below))).sort()) {
      const name = join(below, child);
      if (skips(name)) continue;
      const path = join(directory, name);
      const [found, isIgnored] = [await lstat(path), rules.ignores(name)];
      const header = { name, mtime: found.mtime, mode: found.mode & 0o100 ? 0o755 : 0o644 };
      if (found.isDirectory()) {
        if (!isIgnored) await add({ ...header, type: 'directory' });
        if (!isIgnored || rules.hasExceptions) await addDirectory(name);
      } else if (isIgnored) continue;
      else if (found.isSymbolicLink()) await add({ ...header, type: 'symlink', linkname: await readlink(path) });
      else if (found.isFile()) await add({ ...header, size: found.size }, fileChunks(path));
    }
  }
  await addDirectory('');
  for (const [name, text] of files) await add({ name }, text);
}
