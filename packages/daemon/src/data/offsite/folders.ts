import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { link, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { syncToDisk } from '@idunn/kernel';
import { machineIdentity } from '@idunn/replication/machine-end';

export interface Folders {
  /** The fleet's folder. It has a random part, because fleets may share an id. A fleet backup includes it. */
  readonly fleet: string;
  /** `FLEET/MACHINE`. No backup contains this name, so a new machine cannot overwrite a lost machine's backups. */
  readonly source: string;
}

/** This machine's folders in the bucket, chosen at the first call. A clone of its disk chooses again. */
export async function ownFolders(state: string, id: string, identify = machineIdentity): Promise<Folders> {
  const host = hostname().split('.')[0] ?? '';
  const fleet = await folderIn(join(state, 'offsite-fleet'), id);
  const identity = await identify();
  // The name begins with a dot, so that the fleet's backup leaves this file out.
  const fileOf = (part = 'unknown'): string => join(state, `.offsite-machine-${part.replace('hardware:', '')}`);
  // A machine that gains or loses a network card keeps the other parts of its identity, and so its folder.
  const parts = identity.ok ? identity.value.split(' ') : [];
  const file = fileOf(parts.find((part) => existsSync(fileOf(part))) ?? parts[0]);
  const machine = await folderIn(file, host.replaceAll(/[^\w-]/g, '') || 'machine');
  return { fleet, source: `${fleet}/${machine}` };
}

/** Every folder that this disk has had. A lost machine may return as a snapshot on other hardware. */
export async function allOwnSources(state: string, { fleet }: Folders): Promise<string[]> {
  const files = (await readdir(state)).filter((name) => name.startsWith('.offsite-machine-'));
  return Promise.all(files.map(async (name) => `${fleet}/${(await readFile(join(state, name), 'utf8')).trim()}`));
}

async function folderIn(file: string, stem: string): Promise<string> {
  const storedName = await readFile(file, 'utf8').catch(ignoring('ENOENT'));
  if (storedName !== null && /^[\w-]+$/.test(storedName.trim())) return storedName.trim();
  if (storedName !== null) throw new Error(`${file} names no folder; delete it to begin a new one`);
  const name = `${stem}-${randomBytes(4).toString('hex')}`;
  const draft = join(dirname(file), `.${name}`);
  await writeFile(draft, `${name}\n`, { mode: 0o600, flush: true });
  // If two callers race, the first wins.
  await link(draft, file).catch(ignoring('EEXIST'));
  await rm(draft);
  await syncToDisk(dirname(file));
  return folderIn(file, stem);
}

const ignoring =
  (code: string) =>
  (error: NodeJS.ErrnoException): null => {
    if (error.code === code) return null;
    throw error;
  };
