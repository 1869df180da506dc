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
  const [upgrades, notUpgraded]: [Map<string, PostgresUpgrade>, string[]] = [new Map(), []];
  for (const service of changedServices(search.old?.model ?? null, search.next.model)) {
    const judged = await findUpgrade(context, search, service, signal);
    if (!judged.ok) return judged;
    const upgrade = judged.value;
    if (upgrade === null) notUpgraded.push(service);
    // Prefer the service whose command runs the server. A backup container may have the same image and volume.
    else if (!upgrades.get(upgrade.from.directory)?.from.options) upgrades.set(upgrade.from.directory, upgrade);
  }
  const checked = await checkNoFilesMissed(context, search.next, search.data, notUpgraded);
  return checked.ok ? ok([...upgrades.values()]) : checked;
}

async function findUpgrade(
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

  const findFiles = async ({ directory }: PostgresService) => {
    const major = await majorOfFiles(data, directory);
    return major === null ? null : { major, directory };
  };
  // Look where the next image keeps its files. Then try the old image's directory, unless its data is given up.
  const files = (await findFiles(after.value)) ?? (before.value && !leavesData ? await findFiles(before.value) : null);
  if (files === null) return ok(null);

  const withVersion = async (project: RunnableProject, server: PostgresService): Promise<VersionedService | null> => {
    const major = server.major ?? (await askVersion(context, project, service, signal));
    return major === null ? null : { ...server, major };
  };
  const to = await withVersion(next, after.value);
  // Plan no upgrade if the image's version is unknown. The rehearsal still tests that image.
  if (to === null) return ok(null);
  const from = old && before.value && files.major < to.major ? await withVersion(old, before.value) : null;
  return judgeChange({ target: next.target, service, files, old: from, next: to });
}
