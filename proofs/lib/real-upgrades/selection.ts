// What one run of the proof tries.
import type { App } from './app.ts';
import { nodeRed } from './apps/node-red.ts';
import { APPS } from './apps.ts';
import { type BrokenUpgrade, loadBrokenUpgrades, soundVersionOf } from './broken-upgrade.ts';

/** `plain` confirms the broken upgrades without Idunn. `check` repeats those that `broken` has let through. */
const PARTS = ['sound', 'plain', 'broken', 'check'] as const;
const QUICK = { app: nodeRed, versions: 2, upgrade: 'node-red-other-folder', parts: ['sound', 'broken'] };

/** The broken upgrades that begin at one version of one app. */
export interface Group {
  readonly app: App;
  readonly version: string;
  readonly upgrades: readonly BrokenUpgrade[];
}

export interface Selection {
  readonly parts: ReadonlySet<(typeof PARTS)[number]>;
  /** Their `versions` are those to try. */
  readonly apps: readonly App[];
  readonly groups: readonly Group[];
  readonly isEverything: boolean;
}

/** The names in a variable, or `undefined` if it is not set. */
function named(variable: string, known: readonly string[]): readonly string[] | undefined {
  const names = process.env[variable]?.split(',');
  const unknown = names?.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`${variable} names ${unknown}. Known: ${known.join(', ')}.`);
  return names;
}

export async function select(quick: boolean): Promise<Selection> {
  const all = await loadBrokenUpgrades();
  const nameOf = ({ name }: { name: string }): string => name;
  const chosenApps = named('IDUNN_APPS', APPS.map(nameOf)) ?? (quick ? [QUICK.app.name] : undefined);
  const chosenCases = named('IDUNN_CASES', all.map(nameOf)) ?? (quick ? [QUICK.upgrade] : undefined);
  const chosenParts = named('IDUNN_PARTS', PARTS) ?? (quick ? QUICK.parts : undefined);
  const apps = APPS.filter(({ name }) => chosenApps?.includes(name) ?? true);
  const groups = apps.flatMap((app) => {
    const own = all.filter((one) => one.app === app && (chosenCases?.includes(one.name) ?? true));
    return [...Map.groupBy(own, soundVersionOf)].map(([version, upgrades]) => ({ app, version, upgrades }));
  });
  return {
    parts: new Set(PARTS.filter((part) => chosenParts?.includes(part) ?? true)),
    apps: quick ? apps.map((app) => ({ ...app, versions: app.versions.slice(-QUICK.versions) })) : apps,
    groups,
    isEverything: (chosenApps ?? chosenCases ?? chosenParts) === undefined,
  };
}
