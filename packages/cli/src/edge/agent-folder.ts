import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { exists } from '@idunn/install/system';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { ownBundles, ownInstallation } from '@idunn/kernel/helper';

/** Files that the owner may have put there before the first write, or that an interrupted write left. */
const EXPECTED = /^(?:agent\.toml|native|builds)$/;

export interface WrittenAgentFolder {
  readonly version: string;
  readonly build: string;
  readonly isUpdate: boolean;
}

/**
 * Writes a new build next to the earlier ones, so that a running agent keeps every file that it uses. Writes no
 * agent.toml, so that copying the folder cannot overwrite the owner's.
 */
export async function writeAgentFolder(folder: string): Promise<Outcome<WrittenAgentFolder>> {
  const isUpdate = await exists(join(folder, 'builds'));
  const names = (await exists(folder)) ? await readdir(folder) : [];
  if (!names.includes('start.cjs') && !names.every((name) => EXPECTED.test(name))) {
    return refused(refusal('agent-folder-occupied', `${folder} holds other files, and is no agent’s folder.`));
  }
  const from = await ownBundles();
  const listed = JSON.parse(await readFile(join(from, 'agent/files.json'), 'utf8')) as readonly string[];
  const files = await Promise.all(listed.map(async (name) => ({ name, bytes: await readFile(join(from, name)) })));
  const hash = createHash('sha256');
  for (const { bytes } of files) hash.update(bytes);
  const { version } = ownInstallation();
  const build = `${version}-${hash.digest('hex').slice(0, 12)}`;
  for (const { name, bytes } of files) await place(join(folder, 'builds', build, name), bytes);
  await place(join(folder, 'builds/current'), Buffer.from(`${build}\n`));
  for (const name of ['start.cjs', 'package.json', 'licences.txt', 'agent.example.toml']) {
    await place(join(folder, name), await readFile(join(from, 'agent', name)));
  }
  return ok({ version, build, isUpdate });
}

/** Writes atomically. An unchanged file keeps its modification time, which identifies the attendant's build. */
async function place(path: string, bytes: Buffer): Promise<void> {
  if ((await exists(path)) && bytes.equals(await readFile(path))) return;
  await mkdir(dirname(path), { recursive: true, mode: 0o755 });
  await writeFile(`${path}.next`, bytes, { mode: 0o644 });
  await rename(`${path}.next`, path);
}
