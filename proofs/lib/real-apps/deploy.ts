import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { commitAll, git } from '../../../scripts/lib/ghostlight-source.mjs';
import { type Fleet, makeFleet, type Scope } from '../../../tests/e2e/lib/fleet.ts';
import { serveImages, startPodman } from '../../../tests/e2e/lib/podman.ts';
import { portOf } from '../stage.ts';
import type { RealApp } from './app.ts';
import { type Tally, underLoad } from './clients.ts';
import { bundleOf } from './workspace.ts';

export interface Deployed extends Tally {
  /** The commands of Idunn that were typed, without what only keeps this run apart from others. */
  readonly typed: readonly string[];
  readonly handLines: number;
  readonly lost: number;
  /** The first version served, then the second, then the first again. */
  readonly versionsServed: boolean;
}

/** A newcomer's way: `init`, a commit, `up`. Then an upgrade and a rollback under writes. All with default settings. */
export async function deploy(
  scope: Scope,
  name: string,
  app: RealApp,
  note: (text: string) => void,
): Promise<Deployed> {
  const bundle = await bundleOf(name, app);
  const fleet = await makeFleet(scope);
  const repository = join(fleet.work, name);
  git(fleet.work, 'clone', '--quiet', '--branch', 'main', bundle, repository);
  // The app takes the port of ghostlight, which is never deployed here.
  await fleet.bind((text) => text.replace(`port = ${portOf(fleet)} `, `port = ${portOf(fleet) - 1} `));
  if (app.images !== undefined) {
    const { socket } = await startPodman(scope, (await serveImages(scope, app.images())).address);
    await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${socket}"\n`);
  }
  await fleet.daemon();

  const idunn = async (...words: readonly string[]): Promise<void> => {
    const { code, out, err } = await fleet.idunn(...words);
    if (code !== 0 || process.env['IDUNN_REAL_APPS'] !== undefined) note(`${name}: idunn ${words[0]}\n${out}${err}`);
    if (code !== 0) throw new Error(`${name}: idunn ${words[0]} ended with ${code}`);
  };
  const initWords = app.initWords ?? [];
  await idunn('init', '--repository', repository, '--target', name, '--port', `${portOf(fleet)}`, ...initWords);
  const handLines = await writeByHand(fleet, repository, name, app);
  commitAll(repository, 'Say how the app is deployed');
  await idunn('up', name);
  const versions = [await app.isUpgraded(fleet.url)];

  git(repository, 'cherry-pick', 'origin/upgrade');
  const tally = await underLoad(fleet.url, app.records, async () => {
    await idunn('up', name);
    versions.push(await app.isUpgraded(fleet.url));
    await idunn('rollback', name);
  });
  versions.push(await app.isUpgraded(fleet.url));
  await idunn('verify', name);
  const kept = new Set(await app.records?.read(fleet.url));
  return {
    ...tally,
    typed: [['init', ...initWords].join(' '), 'up', 'up', 'rollback'],
    handLines,
    lost: tally.acknowledged.filter((id) => !kept.has(id)).length,
    versionsServed: versions.join() === 'false,true,false',
  };
}

async function writeByHand(fleet: Fleet, repository: string, name: string, { byHand }: RealApp): Promise<number> {
  const { recipe = [], binding = [] } = byHand ?? {};
  const textOf = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');
  await appendFile(join(repository, 'deployment/idunn/recipe.toml'), textOf(recipe));
  await appendFile(join(fleet.directory, 'bindings', `${name}.toml`), textOf(binding));
  return recipe.length + binding.length;
}
