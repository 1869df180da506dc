// Rebuilds indexes before a server starts on files that another image has used, as after a restore or a take-over.
// A deployment has done that in its migration already.
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject } from '../ports.ts';
import { readLedger } from '../run/stored.ts';
import { onCopy } from '../trial/copy.ts';
import { findReindex } from './find.ts';
import { describeUpgrade } from './judge.ts';
import { isLikeOfficial, majorOfFiles, postgresService } from './locate.ts';
import { reindexServer } from './upgrade.ts';

interface ServerStart {
  readonly project: RunnableProject;
  /** The services whose containers do not run. */
  readonly starting: readonly string[];
  /** Only a deployment may fail for this, because only it has something to go back to. */
  readonly isDeployment: boolean;
  /** Adds a warning to the start's result. */
  readonly warn: (text: string) => void;
}

/** If a rebuild is interrupted, the ledger still names the old image, so the next start repeats it. */
export async function reindexAtStart(
  context: ComposeContext,
  { project, starting, isDeployment, warn }: ServerStart,
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const { target, placement } = project;
  const { postgresImages = {} } = await readLedger(placement);
  if (Object.keys(postgresImages).length === 0) return ok(null);

  for (const service of starting.filter((name) => isLikeOfficial(project, name))) {
    const server = await postgresService(context, project, service);
    if (!server.ok) return server;
    const major = server.value && (await majorOfFiles(placement.data, server.value.directory));
    // The server itself refuses the files of another major version.
    if (server.value === null || major === null || (server.value.major ?? major) !== major) continue;
    const search = { data: placement.data, old: null, next: project };
    const found = await findReindex(context, search, { service, to: { ...server.value, major } }, signal);
    if (!found.ok) return found;
    const upgrade = found.value;
    if (upgrade === null) continue;
    try {
      await onCopy(context, { ...placement, kind: 'upgrade' }, (copy) => reindexServer(copy, project, upgrade, signal));
    } catch (error) {
      const because = project.redact(messageOf(error));
      const reason = `Idunn could not rebuild the indexes of ${describeUpgrade(upgrade)}: ${because}`;
      if (isDeployment || signal.aborted) return refused(refusal('migration-failed', reason));
      const command = `idunn exec ${target} ${service} -- reindexdb --all --username USER`;
      const warning = `${reason}\nQueries may miss rows until you run ${command}`;
      context.warn(warning, target);
      warn(warning);
    }
  }
  return ok(null);
}
