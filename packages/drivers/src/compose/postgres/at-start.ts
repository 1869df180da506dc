// Rebuilds indexes before a server starts on files that another image has used, as after a restore or a take-over.
// A deployment has done that in its migration already.
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { UNKNOWN_IMAGE } from '@idunn/stores';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject } from '../ports.ts';
import { readLedger, updateLedger } from '../run/stored.ts';
import { onCopy } from '../trial/copy.ts';
import { findReindex } from './find.ts';
import type { PostgresUpgrade } from './judge.ts';
import { isLikeOfficial, majorOfFiles, postgresService } from './locate.ts';
import { reindexServer } from './upgrade.ts';

interface ServerStart {
  readonly project: RunnableProject;
  /** The services whose containers do not run. */
  readonly starting: readonly string[];
  /** Only a deployment may fail for this, because only it has something to go back to. */
  readonly isDeployment: boolean;
  /** A rebuild that has failed would most likely fail again, and the site is down meanwhile. */
  readonly retriesFailed: boolean;
  /** Adds a warning to the start's result. */
  readonly warn: (text: string) => void;
}

/** Each start repeats a rebuild that was interrupted. */
export async function reindexAtStart(
  context: ComposeContext,
  { project, starting, isDeployment, retriesFailed, warn }: ServerStart,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const { target, placement } = project;
  const { postgresImages = {}, wrongIndexes = {} } = await readLedger(placement);
  if (Object.keys(postgresImages).length === 0) return ok(null);
  function warnOf(failure: string): void {
    const warning =
      `${failure}\nQueries may miss rows. Remove the cause, and deploy any changed settings with idunn up. ` +
      `Then run idunn restart ${target}.`;
    context.warn(warning, target);
    warn(warning);
  }

  for (const service of starting.filter((name) => isLikeOfficial(project, name))) {
    const server = await postgresService(context, project, service);
    if (!server.ok) return server;
    const major = server.value && (await majorOfFiles(placement.data, server.value.directory));
    // The server itself refuses the files of another major version.
    if (server.value === null || major === null || (server.value.major ?? major) !== major) continue;
    const { directory } = server.value;
    const earlier = wrongIndexes[directory];
    if (earlier?.hasFailed && !retriesFailed) {
      warnOf(earlier.reason);
      continue;
    }
    // A rebuild that did not succeed may have left indexes of both sort orders.
    const search = { data: placement.data, old: null, next: project, ...(earlier && { lastImage: UNKNOWN_IMAGE }) };
    const found = await findReindex(context, search, { service, to: { ...server.value, major } }, signal);
    if (!found.ok) return found;
    const failure = found.value && (await rebuild(context, project, found.value, signal));
    if (failure === null) continue;
    // The site has served with these indexes before, so a failed retry must not keep it down.
    if ((isDeployment && earlier === undefined) || signal.aborted) return refused(refusal('migration-failed', failure));
    warnOf(failure);
  }
  return ok(null);
}

/** Returns why it failed, or `null`. The ledger names the rebuild until it has succeeded. */
async function rebuild(
  context: ComposeContext,
  project: RunnableProject,
  upgrade: Required<PostgresUpgrade>,
  signal: AbortSignal,
): Promise<string | null> {
  const [{ placement }, { service, to }] = [project, upgrade];
  const note = (reason: string | null, hasFailed: boolean) =>
    updateLedger(placement, ({ wrongIndexes: { [to.directory]: _earlier, ...others } = {}, ...ledger }) => ({
      ...ledger,
      wrongIndexes: { ...others, ...(reason !== null && { [to.directory]: { service, reason, hasFailed } }) },
    }));
  await note(`The rebuild of the indexes of ${service} has not ended.`, false);
  const failure = await onCopy(context, { ...placement, kind: 'upgrade' }, (copy) =>
    reindexServer(copy, project, upgrade, signal),
  ).then(
    () => null,
    (error: unknown) => `Idunn could not rebuild the indexes of ${service}: ${project.redact(messageOf(error))}`,
  );
  await note(failure, !signal.aborted);
  return failure;
}
