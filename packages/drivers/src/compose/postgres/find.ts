// Compares each PostgreSQL server's files with its next image: their version, and the libraries that sort their text.
import { join } from 'node:path';
import { type Outcome, ok } from '@idunn/kernel';
import { isThere } from '@idunn/kernel/state-files';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject } from '../ports.ts';
import { readLedger } from '../run/stored.ts';
import { changedServices } from '../trial/services.ts';
import { askVersion } from './containers.ts';
import { judgeChange, type PostgresUpgrade, type VersionedService } from './judge.ts';
import { askLibraries, changedLibraries } from './libraries.ts';
import { checkNoFilesMissed, majorOfFiles, type PostgresService, postgresService, serversOf } from './locate.ts';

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
  search: UpgradeSearch,
  service: string,
  signal: AbortSignal,
): Promise<Outcome<PostgresUpgrade | null>> {
  const { data, old, next, leavesData } = search;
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
  const judged = judgeChange({ target: next.target, service, files, old: from, next: to });
  return judged.ok && judged.value === null ? findReindex(context, search, { service, to }, signal) : judged;
}

/** Whether files of the right version were last used with other libraries. `lastImage` overrides the records. */
export async function findReindex(
  context: ComposeContext,
  { data, old, next, lastImage }: Omit<UpgradeSearch, 'leavesData'> & { readonly lastImage?: string },
  { service, to }: Pick<PostgresUpgrade, 'service' | 'to'>,
  signal: AbortSignal,
): Promise<Outcome<Required<PostgresUpgrade> | null>> {
  const earlier = lastImage ?? old?.images[service]?.id ?? (await readLedger({ data })).postgresImages?.[to.directory];
  if (earlier === undefined || earlier === next.images[service]?.id) return ok(null);
  // A standby cannot write. It gets the new indexes from its primary.
  if (isThere(join(data, to.directory, 'standby.signal'))) return ok(null);
  const servers = await serversOf(context, next);
  if (!servers.ok) return servers;
  if (servers.value.get(to.directory) !== service) return ok(null);
  const libraries = await askLibraries(context, { next, service, earlier }, signal);
  if (libraries !== null)
    return ok(changedLibraries(libraries).length > 0 ? { service, from: to, to, libraries } : null);
  const text =
    `Idunn could not tell whether the new image of ${service} has the old one’s C library. ` +
    `If it does not, run: idunn exec ${next.target} ${service} -- reindexdb --all --username USER`;
  if (!signal.aborted) context.warn(text, next.target);
  return ok(null);
}
