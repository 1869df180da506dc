// Gives a staged tree the `.git` of a clone, for builds that ask Git for their version.
import { createHash } from 'node:crypto';
import { constants } from 'node:fs';
import { chmod, copyFile, link, lstat, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { deflateSync } from 'node:zlib';
import { PUSHED_ORIGIN } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { PUSHED_TAG } from '@idunn/kernel/text';
import { transportOf } from './command.ts';
import { type PrivateOrigins, visitOrigin } from './fetch.ts';
import { formatOf, type Repository } from './objects.ts';
import { type Origin, unreachable } from './origin.ts';
import type { Git } from './process.ts';
import { wayTo } from './way.ts';

/** Where an object cache keeps the origin's tags, apart from any name that a request could mean. */
const TAGS = 'refs/idunn/tags/';
const OUTPUT_LIMIT_BYTES = 64 * 1_024 ** 2;
const OBJECT_DIRECTORY = /^(?:[0-9a-f]{2}|pack)$/;
const OBJECT_FILE = /^(?:[0-9a-f]+|pack-[0-9a-f]+\.(?:pack|idx))$/;

export interface HistoryRequest {
  readonly target: string;
  readonly tree: string;
  /** Each repository with its object cache, and its path in the tree. */
  readonly parts: readonly (Origin & { readonly directory: string; readonly base: string; readonly commit: string })[];
  readonly origins: PrivateOrigins | undefined;
  readonly pushedTags: readonly string[];
}

export async function addHistories(
  git: Git,
  { target, tree, parts, origins, pushedTags }: HistoryRequest,
  signal: AbortSignal,
): Promise<Outcome<'added'>> {
  for (const part of parts) {
    const { origin, directory, base } = part;
    const fetch = (connected: Git, url: string) => fetchTags({ git: connected, directory, signal }, origin, url);
    // If the origin does not answer now, the tags of the last build are used.
    if (origin !== PUSHED_ORIGIN) await visitOrigin({ git, target, origin, fetch, signal }, origins);
    const written = await writeHistory({ git, directory, signal }, part, join(tree, base, '.git'));
    if (!written.ok) return written;
    if (origin === PUSHED_ORIGIN && base === '')
      for (const tag of pushedTags) await writeTag(join(tree, base, '.git'), tag);
  }
  return ok('added');
}

async function fetchTags(
  { git, directory, signal }: Repository,
  origin: string,
  url: string,
): Promise<Outcome<'fetched'>> {
  const way = await wayTo(git, origin, signal);
  if (!way.ok) return way;
  const options = [
    '--quiet',
    '--prune',
    '--no-tags',
    '--no-write-fetch-head',
    '--no-recurse-submodules',
    '--no-auto-maintenance',
  ];
  const words = ['fetch', ...options, '--end-of-options', url, `+refs/tags/*:${TAGS}*`];
  const call = { directory, transport: transportOf(origin), way: way.value, words, signal };
  const { exit, stderr } = await git.run(call, OUTPUT_LIMIT_BYTES);
  return exit === 0 ? ok('fetched') : unreachable(origin, stderr, signal);
}

/** Writes a repository whose HEAD is `commit`. It names no remote, so it holds no credential. */
async function writeHistory(
  { git, directory, signal }: Repository,
  { commit, ref }: { readonly commit: string; readonly ref: string },
  destination: string,
): Promise<Outcome<'written'>> {
  const run = (...words: string[]): ReturnType<Git['run']> => git.run({ directory, words, signal }, OUTPUT_LIMIT_BYTES);
  // Without an index, Git would report every file as changed.
  const answers = await Promise.all([
    run('for-each-ref', '--format=%(objectname) %(refname)', TAGS),
    run('read-tree', commit),
  ]);
  const failed = answers.find(({ exit }) => exit !== 0);
  if (failed !== undefined) return unreachable(directory, failed.stderr, signal);
  const isBranch = ref.startsWith('refs/heads/');
  const format = formatOf(commit) === 'sha1' ? '0\n' : '1\n[extensions]\n\tobjectformat = sha256\n';
  const files = {
    HEAD: isBranch ? `ref: ${ref}\n` : `${commit}\n`,
    ...(isBranch && { [ref]: `${commit}\n` }),
    config: `[core]\n\tbare = false\n\tfilemode = true\n\trepositoryformatversion = ${format}`,
    'packed-refs': answers[0].stdout.toString().replaceAll(` ${TAGS}`, ' refs/tags/'),
    index: await readFile(join(directory, 'index'), { flag: constants.O_RDONLY | constants.O_NOFOLLOW }),
  };
  for (const path of ['refs/heads', 'refs/tags']) await mkdir(join(destination, path), { recursive: true });
  for (const [name, content] of Object.entries(files)) await writeOpen(join(destination, name), content);
  await linkObjects(join(directory, 'objects'), join(destination, 'objects'));
  return ok('written');
}

async function writeOpen(file: string, content: string | Buffer): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, content, { flag: 'wx' });
  await chmod(file, 0o644);
}

/**
 * Recreates a pushed tag. A push contains no tag objects, but `git describe` needs one for an annotated tag. A
 * generated object is enough, because that command reads only its name and time.
 */
async function writeTag(destination: string, tag: string): Promise<void> {
  const [, name, commit, seconds] = PUSHED_TAG.exec(tag) ?? [];
  if (name === undefined || commit === undefined) return;
  let id = commit;
  if (seconds !== undefined) {
    const tagger = `Idunn <idunn@localhost> ${seconds} +0000`;
    const text = `object ${commit}\ntype commit\ntag ${name}\ntagger ${tagger}\n\n${name}\n`;
    const object = `tag ${text.length}\0${text}`;
    id = createHash(formatOf(commit)).update(object).digest('hex');
    await writeOpen(join(destination, 'objects', id.slice(0, 2), id.slice(2)), deflateSync(object));
  }
  await writeOpen(join(destination, 'refs/tags', name), `${id}\n`);
}

/**
 * Hard-links the cache's objects, so that their size costs nothing. Links also keep the files' times, so BuildKit reads
 * only the new files.
 */
async function linkObjects(from: string, to: string): Promise<void> {
  for (const folder of await readdir(from, { withFileTypes: true })) {
    if (!folder.isDirectory() || !OBJECT_DIRECTORY.test(folder.name)) continue;
    await mkdir(join(to, folder.name), { recursive: true });
    const entries = await readdir(join(from, folder.name), { withFileTypes: true });
    const place = async (name: string): Promise<void> => {
      const [source, file] = [join(from, folder.name, name), join(to, folder.name, name)];
      await link(source, file).catch(() => copyFile(source, file, constants.COPYFILE_FICLONE));
      // A umask may have closed the file to the image's user.
      const found = await lstat(file);
      if (found.isFile() && (found.mode & 0o444) !== 0o444) await chmod(file, 0o444);
    };
    await Promise.all(
      entries.filter((one) => one.isFile() && OBJECT_FILE.test(one.name)).map(({ name }) => place(name)),
    );
  }
}
