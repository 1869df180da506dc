import { chmod, rename, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { ArtifactSpec } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '../adapters/files.ts';
import { ENTRIES_LIMIT } from '../adapters/walk.ts';
import { contentOf, isTar, packingOf, Unusable } from './decompress.ts';
import { type Unpacked, untar } from './untar.ts';

export interface Unpacking {
  readonly spec: ArtifactSpec;
  /** The paths in the artifact of the programs that are started from it. */
  readonly programs: readonly string[];
  readonly file: string;
  /** The artifact's destination path. Its parent directory exists. */
  readonly to: string;
  readonly limitBytes: number;
}

/** The most that tar adds to the files' own bytes: headers, long names and padding. */
const HEADERS_BYTES = ENTRIES_LIMIT * 2_048;

/** Turns an externally built file into an artifact. It can be repeated. */
export async function unpack(unpacking: Unpacking, signal: AbortSignal): Promise<Outcome<'unpacked'>> {
  const { spec, to } = unpacking;
  const draft = `${to}.draft`;
  await removeTree(to);
  await removeTree(draft);
  try {
    await rename(await unpackInto(draft, unpacking, signal), to);
    // Make the file executable, because a download has no file mode and CI systems lose the mode between jobs.
    if (spec.kind === 'file') await chmod(to, 0o700);
    return ok('unpacked');
  } catch (error) {
    if (signal.aborted) return refused(refusal('work-aborted', `Unpacking ${spec.id} was withdrawn.`));
    if (!(error instanceof Unusable)) throw error;
    return refused(refusal(error.code, `The prebuilt artifact ${spec.id} ${error.message}.`));
  } finally {
    await removeTree(draft);
  }
}

/** Returns the artifact's path: the temporary path `draft`, or something inside it. */
async function unpackInto(draft: string, unpacking: Unpacking, signal: AbortSignal): Promise<string> {
  const { spec, programs, file, limitBytes } = unpacking;
  // A file that is never executed is data, and its program may expect it to stay packed.
  const isData = spec.kind === 'file' && programs.length === 0;
  const packing = isData ? 'none' : await packingOf(file);
  const content = (moreBytes: number): AsyncIterable<Buffer> => contentOf(file, packing, limitBytes + moreBytes);
  if (!isData && (await isTar(content(HEADERS_BYTES)))) {
    const entries = await untar(content(HEADERS_BYTES), draft, limitBytes, signal);
    return join(draft, spec.kind === 'file' ? programIn(entries, spec) : artifactRoot(entries, unpacking));
  }
  // A zip file is accepted unchanged as a file artifact, because it may be a program, such as a jar.
  if (packing === 'xz' || packing === 'bzip2' || (packing === 'zip' && spec.kind === 'directory')) {
    throw new Unusable(`is packed with ${packing}, and only tar, gzip and zstd are unpacked`);
  }
  if (spec.kind === 'directory') throw new Unusable('is no tar archive, and the recipe asks for a directory');
  await writeFile(draft, content(0), { flag: 'wx', mode: 0o600, signal });
  return draft;
}

/**
 * Finds the program in an archive, which often also contains a licence and a readme. It takes the only file with the
 * wanted name, or else the only executable, or else the only file.
 */
function programIn(entries: ReadonlyMap<string, Unpacked>, { path: wanted }: ArtifactSpec): string {
  const files = [...entries].flatMap(([path, entry]) => (entry.kind === 'file' ? { path, ...entry } : []));
  const sameName = files.filter(({ path }) => basename(path) === basename(wanted));
  const only = [sameName, files.filter(({ executable }) => executable), files].find(({ length }) => length === 1)?.[0];
  if (only !== undefined) return only.path;
  throw new Unusable(`is an archive with neither one file named ${basename(wanted)} nor just one executable`);
}

/**
 * Returns the directory of the archive that becomes the artifact. `tar -c dist` and `npm pack` wrap everything in one
 * directory, which must be stripped. `tar -C dist -c .` adds no such directory.
 */
function artifactRoot(entries: ReadonlyMap<string, Unpacked>, { spec, programs }: Unpacking): string {
  const [topEntry, ...others] = [...entries.keys()].filter((path) => !path.includes('/'));
  if (topEntry === undefined) throw new Unusable('is an empty archive');
  if (others.length > 0 || entries.get(topEntry)?.kind !== 'directory') return '.';
  const [program] = programs;
  const isWrapper = program === undefined ? topEntry === basename(spec.path) : entries.has(`${topEntry}/${program}`);
  return isWrapper && !programs.some((path) => entries.has(path)) ? topEntry : '.';
}
