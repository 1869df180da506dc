// What a developer does with a branch, and what its preview must then show.
import type { Preview } from '@idunn/client';
import { git } from '../../../scripts/lib/ghostlight-source.mjs';
import { until } from '../../../tests/e2e/lib/until.ts';
import { type About, APPS, type App, versionFile } from './apps.ts';
import { about, ask, cloneOf, commitFiles, PATIENT, previewsOf, type Site, type Stage } from './stage.ts';

/** Some differ only in what a host name cannot hold, or only past its length. */
const NAMES = [
  "fix/it's-Größe;$(id)",
  'fix/a',
  'Fix-A',
  'plain',
  '日本語',
  `long/${'name-'.repeat(30)}1`,
  `long/${'name-'.repeat(30)}2`,
  'x";DROP/TABLE/people;--',
  '<b>%2e%2e&`id`',
  'postgres',
];

export interface Branch {
  readonly app: App;
  readonly name: string;
  /** Its place among the branches of its app. */
  readonly index: number;
  /** Files that it adds to production's. */
  files: Readonly<Record<string, string>>;
  pushes: number;
  commit: string;
  preview?: { readonly target: string; readonly site: Site };
}

export const branchesOf = (each: number): Branch[] =>
  NAMES.slice(0, each).flatMap((name, index) =>
    APPS.map((app) => ({ app, name, index, files: {}, pushes: 0, commit: 'main' })),
  );

export const versionOf = ({ app, index, pushes }: Branch): string => `${app}-${index}-push-${pushes}`;

/** A third of the branches migrate with both pushes, a third with the second, and a third never. */
export const columnsOf = ({ index, pushes }: Branch): string[] =>
  ['due', 'done'].slice(0, Math.max(0, pushes - (index % 3))).map((name) => `${name}_${index}`);

export async function push({ fleet }: Stage, branch: Branch): Promise<void> {
  const clone = cloneOf(fleet, branch.app);
  git(clone, 'switch', '--quiet', '--detach', branch.commit);
  branch.pushes += 1;
  branch.commit = await commitFiles(clone, { ...branch.files, ...versionFile(versionOf(branch), columnsOf(branch)) });
  git(clone, 'push', '--quiet', 'origin', `HEAD:refs/heads/${branch.name}`);
}

export function deleteBranch({ fleet }: Stage, { app, name }: Branch): void {
  git(cloneOf(fleet, app), 'push', '--quiet', 'origin', `:refs/heads/${name}`);
}

/** Throws if the preview has failed, because nothing would come of a longer wait. */
export async function previewOf({ fleet }: Stage, { app, name, commit }: Branch): Promise<Preview | undefined> {
  const preview = (await previewsOf(fleet, app)).previews.find(({ branch }) => branch === name);
  if (preview?.state === 'failed' && preview.commit === commit)
    throw new Error(`${preview.target} failed: ${JSON.stringify(preview.failure)}`);
  return preview;
}

export const isSettled = ({ commit }: Branch, preview: Preview | undefined): boolean =>
  preview?.commit === commit && preview.state !== 'deploying';

/** Waits until the branch's URL serves its commit. */
export async function served(stage: Stage, branch: Branch): Promise<Site> {
  const look = (): Promise<Preview | undefined> => previewOf(stage, branch);
  const { target, url } = (await until(look, (now) => isSettled(branch, now), PATIENT)) as Preview;
  const { login } = await previewsOf(stage.fleet, branch.app);
  const site = { host: new URL(url).hostname, auth: `${login?.user}:${login?.password}` };
  branch.preview = { target, site };
  const version = await ask(stage, site, '/version');
  if (version !== versionOf(branch)) throw new Error(`${url} serves ${version}, and not ${versionOf(branch)}`);
  return site;
}

/** Writes a row into the preview, and returns what it has with what is wrong about that. */
export async function visit(stage: Stage, branch: Branch, site: Site): Promise<{ seen: About; faults: string[] }> {
  await ask(stage, site, '/', { id: versionOf(branch), email: 'tester' });
  const seen = await about(stage, site);
  const copied = seen.rows.filter(({ id }) => id.startsWith('row-'));
  const own = seen.rows.flatMap(({ id }) => (id.startsWith('row-') ? [] : id));
  const written = Array.from({ length: branch.pushes }, (_, at) => versionOf({ ...branch, pushes: at + 1 }));
  const isSame = (one: readonly string[], other: readonly string[]): boolean =>
    one.toSorted().join() === other.toSorted().join();
  const checks = {
    'has no rows of production': copied.length > 0,
    'has no uploads of production': branch.app !== 'pad' || Object.keys(seen.uploads).length > 0,
    'shows the marker': !JSON.stringify(seen).includes(stage.marker),
    [`has the own rows ${own.join()}`]: isSame(own, written),
    [`has the columns ${seen.columns.join()}`]: isSame(seen.columns, ['id', 'email', 'phone', ...columnsOf(branch)]),
    'needs no password': / answered 401/.test(await ask(stage, { host: site.host }, '/version').catch(String)),
  };
  const faults = Object.entries(checks).flatMap(([fault, holds]) => (holds ? [] : `${versionOf(branch)} ${fault}`));
  return { seen, faults };
}
