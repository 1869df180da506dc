// A permission layer repeats the entries that `openedEntry` changes, and the directories above them.
import { posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { type AddEntry, type TarHeader, tarEntries } from '@idunn/release/tar';
import { openedEntry } from './open-up.ts';

/** A layer deletes a lower file by an entry with this prefix, and empties a directory by `OPAQUE`. */
const WHITEOUT = '.wh.';
const OPAQUE = '.wh..wh..opq';
const ACCOUNTS_LIMIT_BYTES = 2 ** 20;

type Tar = AsyncIterable<Uint8Array>;
interface BufferedEntry {
  readonly header: TarHeader;
  readonly content: Buffer;
}

/**
 * Writes the permission layer that belongs on top of `layer`. `below` is the permission layer of the lower layers, and
 * must fit in memory. Returns the text of `/etc/passwd` if `layer` has that file.
 */
export async function addPermissions(
  add: AddEntry,
  { below, layer }: { readonly below: Tar | null; readonly layer: Tar },
  workingDirectory: string,
): Promise<string | null> {
  const entriesBelow = await readEntries(below);
  const directories = new Map<string, TarHeader>();
  const added = new Set(['/']);
  const deleted = new Set<string>();
  const emptied = new Set<string>();
  let accounts: string | null = null;

  // Parents are added too, because the container engine would create a missing parent as root's, with mode 755.
  async function addWithParents(path: string, ...entry: Parameters<AddEntry>): Promise<void> {
    const parent = posix.dirname(path);
    if (!added.has(parent)) {
      const implied = directoryHeader({ name: parent });
      const knownHeader = directories.get(parent) ?? entriesBelow.get(parent)?.header;
      await addWithParents(parent, directoryHeader(knownHeader ?? openedEntry(implied, workingDirectory) ?? implied));
    }
    added.add(path);
    await add(...entry);
  }

  for await (const entry of tarEntries(layer)) {
    const { header } = entry;
    const path = posix.resolve('/', header.name);
    const { dir: parent, base: name } = posix.parse(path);
    const opened = openedEntry(header, workingDirectory);
    if (path === '/') continue;
    if (name === OPAQUE) emptied.add(parent);
    else if (name.startsWith(WHITEOUT)) deleted.add(posix.join(parent, name.slice(WHITEOUT.length)));
    else if (header.type === 'directory') {
      const directory = opened ?? directoryHeader(header);
      if (opened !== null || entriesBelow.has(path) || added.has(path)) await addWithParents(path, directory);
      else directories.set(path, directory);
    } else {
      if (entriesBelow.has(path)) deleted.add(path);
      const text = path === '/etc/passwd' && header.size <= ACCOUNTS_LIMIT_BYTES ? await buffer(entry) : null;
      accounts = text?.toString() ?? accounts;
      if (opened !== null) await addWithParents(path, opened, text ?? entry);
    }
  }

  // Carry over each entry of `below` that this layer has neither replaced nor deleted.
  const isGone = (path: string): boolean =>
    path !== '/' && (deleted.has(path) || emptied.has(posix.dirname(path)) || isGone(posix.dirname(path)));
  for (const [path, { header, content }] of entriesBelow) {
    if (!added.has(path) && !isGone(path)) await add(header, content);
  }
  return accounts;
}

async function readEntries(tar: Tar | null): Promise<ReadonlyMap<string, BufferedEntry>> {
  const entries = new Map<string, BufferedEntry>();
  if (tar === null) return entries;
  for await (const entry of tarEntries(tar)) {
    const { name, type, size, mode, uid, gid, mtime } = entry.header;
    const content = size === 0 ? Buffer.alloc(0) : await buffer(entry);
    entries.set(posix.resolve('/', name), { header: { name, type, size, mode, uid, gid, mtime }, content });
  }
  return entries;
}

function directoryHeader({ name, mode = 0o755, uid = 0, gid = 0, mtime = new Date(0) }: TarHeader): TarHeader {
  return { name: posix.resolve('/', name).slice(1), type: 'directory', mode, uid, gid, mtime };
}
