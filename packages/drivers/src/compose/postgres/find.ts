// Compares the version of each PostgreSQL server's files with that of its next image.
import { type Outcome, ok } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject } from '../ports.ts';
import { changedServices } from '../trial/services.ts';
import { askVersion } from './containers.ts';
import { judgeChange, type PostgresUpgrade, type VersionedService } from './judge.ts';
import { checkNoFilesMissed, majorOfFiles, type PostgresService, postgresService } from './locate.ts';

export interface UpgradeSearch {
  /** The live data directory. */
  readonly data: string;
  /** `old` and `next` are prepared for the same placement. */
  readonly old: RunnableProject | null;
  readonly next: RunnableProject;
  /** True if the operator gives up the data that the next release would not find. */
  readonly leavesData: boolean;
}

export async function findUpgrades(
  context: ComposeContext,
  search: UpgradeSearch,
  signal: AbortSignal,
): Promise<Outcome<readonly PostgresUpgrade[]>> {
  const [upgrades, others]: [Map<string, PostgresUpgrade>, string[]] = [new Map(), []];
  for (const service of changedServices(search.old?.model ?? null, search.next.model)) {
    const found = await upgradeOf(context, search, service, signal);
    if (!found.ok) return found;
    const upgrade = found.value;
    if (upgrade === null) others.push(service);
    // Prefer the service whose command runs the server. A backup container may have the same image and volume.
    else if (!upgrades.get(upgrade.from.directory)?.from.options) upgrades.set(upgrade.from.directory, upgrade);
  }
  const checked = await checkNoFilesMissed(context, search.next, search.data, others);
  return checked.ok ? ok([...upgrades.values()]) : checked;
}

async function upgradeOf(
  context: ComposeContext,
  { data, old, next, leavesData }: UpgradeSearch,
  service: string,
  signal: AbortSignal,
): Promise<Outcome<PostgresUpgrade | null>> {
  const after = await postgresService(context, next, service);
  if (!after.ok) return after;
  if (after.value === null) return ok(null);
  const before = old === null ? ok(null) : await postgresService(context, old, service);
  if (!before.ok) return before;
  const filesOf = async ({ directory }: PostgresService) => {
    const major = await majorOfFiles(data, directory);
    return major === null ? null : { major, directory };
  };
  const files = (await filesOf(after.value)) ?? (before.value && !leavesData ? await filesOf(before.value) : null);
  if (files === null) return ok(null);
  const versioned = async (project: RunnableProject, one: PostgresService): Promise<VersionedService | null> => {
    const major = one.major ?? (await askVersion(context, project, service, signal));
    return major === null ? null : { ...one, major };
  };
  const to = await versioned(next, after.value);
  // Plan no upgrade if the image's version is unknown. The rehearsal still tests that image.
  if (to === null) return ok(null);
  const from = old && before.value && files.major < to.major ? await versioned(old, before.value) : null;
  return judgeChange({ target: next.target, service, files, old: from, next: to });
}
