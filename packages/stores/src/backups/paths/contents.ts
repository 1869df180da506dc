// Lists the entries of a backup. That takes one reading of the whole archive, so the newest lists are kept in files.
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { PROJECT_STORE } from '@idunn/config';
import { digestBytes } from '@idunn/kernel';
import { SQLITE_HEADER } from '@idunn/kernel/ownership';
import { holesIn } from '../../copy/sparse.ts';
import { type ArchiveEntry, type BackupManifest, STATE } from '../manifest.ts';
import { readArchive, readManifest } from '../read-archive.ts';

const KEPT_LISTS = 4;
/** The file that names the version of the data around it. */
export const VERSION_FILE = 'PG_VERSION';
/** What the Compose driver knows about a project's data. */
export const LEDGER_FILE = `${PROJECT_STORE.path}/project.json`;
export const TEXT_LIMIT_BYTES = 262_144;

export interface ContentsEntry extends Pick<ArchiveEntry, 'path' | 'type' | 'size'> {
  readonly mtimeMs: number;
  readonly holeBytes?: number;
  /** For a hard link, the path under which the archive has the file. */
  readonly firstPath?: string;
  readonly isSqlite?: true;
  readonly isLinked?: true;
  /** The content of a `VERSION_FILE` or of the `LEDGER_FILE`. */
  readonly text?: string;
}

export interface ArchiveContents {
  readonly manifest: BackupManifest;
  /** By their paths in the state root. A directory comes before what lies in it. */
  readonly entries: ReadonlyMap<string, ContentsEntry>;
}

/** Throws if the file is no intact backup. `lists` is a private directory, which may be missing. */
export async function readContents(file: string, lists: string): Promise<ArchiveContents> {
  const manifest = await readManifest(file);
  const listFile = join(lists, digestBytes(`${file}\0${manifest.takenAt}\0${manifest.digest}`).slice(7));
  const kept = keptList(listFile);
  const list = kept ?? (await readList(file));
  if (kept === null) keepList(lists, listFile, list);
  return { manifest, entries: new Map(list.map((entry) => [entry.path, entry])) };
}

async function readList(file: string): Promise<readonly ContentsEntry[]> {
  const entries = new Map<string, ContentsEntry>();
  await readArchive(file, {
    isExact: true,
    work: 'listing the backup',
    begin: () => true,
    async entry({ path, type, size, linkname }, { mtime, isSparse, linked }, chunks) {
      const keepsText = path === LEDGER_FILE || basename(path) === VERSION_FILE;
      const headBytes = keepsText ? TEXT_LIMIT_BYTES : SQLITE_HEADER.length;
      let [head, holeBytes] = [Buffer.alloc(0), 0];
      // A linked file is no database.
      for await (const chunk of linked === undefined ? chunks : []) {
        if (head.length < headBytes) head = Buffer.concat([head, chunk.subarray(0, headBytes - head.length)]);
        if (isSparse) holeBytes += holesIn(chunk);
      }
      const first = type === 'link' ? entries.get(linkname?.slice(STATE.length + 1) ?? '') : undefined;
      if (type === 'link' && first?.type !== 'file') throw new Error(`${path} is a link to no file of the backup`);
      entries.set(path, {
        size,
        ...(holeBytes > 0 && { holeBytes }),
        ...(head.toString() === SQLITE_HEADER && { isSqlite: true }),
        ...(linked && { isLinked: true }),
        ...(keepsText && { text: head.toString() }),
        ...(first && { ...first, firstPath: first.path }),
        path,
        type,
        mtimeMs: mtime.getTime(),
      });
    },
  });
  return [...entries.values()];
}

function keptList(listFile: string): readonly ContentsEntry[] | null {
  try {
    return JSON.parse(readFileSync(listFile, 'utf8')) as readonly ContentsEntry[];
  } catch {
    return null;
  }
}

function keepList(lists: string, listFile: string, list: readonly ContentsEntry[]): void {
  const draft = `${listFile}.${process.pid}`;
  try {
    mkdirSync(lists, { recursive: true, mode: 0o700 });
    const earlier = readdirSync(lists).map((name) => join(lists, name));
    const newestFirst = earlier.toSorted((one, other) => statSync(other).mtimeMs - statSync(one).mtimeMs);
    for (const old of newestFirst.slice(KEPT_LISTS - 1)) rmSync(old, { force: true });
    writeFileSync(draft, JSON.stringify(list), { mode: 0o600 });
    renameSync(draft, listFile);
  } catch {
    // A full disk must not keep anybody from looking into a backup.
    rmSync(draft, { force: true });
  }
}
