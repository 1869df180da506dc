// Decides, during a take-over from plain Compose, whether the old project may start again, and whether the copy of its
// data is still current (C5).

import { type Plan, projectOf } from '@idunn/config';
import { type Digest, digestJson, type Refusal, refusal } from '@idunn/kernel';
import type { ProjectPlacement } from '../names.ts';
import type { WithEngine } from '../run/engine-api.ts';
import { readLedger } from '../run/stored.ts';
import { type PlainContainer, plainContainers } from './plain-project.ts';

/** The grants by which a client may reach a container past the router. */
const UNROUTED_GRANT = /^(?:port:.*\/|host:network$|(?:external-network|shared-network|network-driver|container):)/;

type Data = Pick<ProjectPlacement, 'data'>;

/**
 * Whether all of a project's work comes through the router. A project without a website may work without any request.
 */
export const servesOnlyByRouter = ({ route, launch }: Plan): boolean =>
  route !== null && projectOf(launch)?.grants.some((grant) => UNROUTED_GRANT.test(grant)) === false;

/**
 * Whether the new project may have served a client. The router opens a project's other ports only after a complete
 * start. Such a start first sets `hasFrontPageFailed` in the ledger, so `null` there means that none has happened.
 */
export async function mayHaveServed(plan: Plan, data: Data): Promise<boolean> {
  const { movedFrom, mayHaveRun = false, hasFrontPageFailed } = await readLedger(data);
  return movedFrom !== undefined && ((mayHaveRun && !servesOnlyByRouter(plan)) || hasFrontPageFailed !== null);
}

/** A digest of the containers' start times. It changes whenever one of them starts. */
export const startsOf = (containers: readonly PlainContainer[]): Digest =>
  digestJson(containers.map(({ id, startedAt }) => `${id} ${startedAt}`).toSorted());

/**
 * Refuses a copy if the old project has started since, and so may have written. A person or a boot script may start it
 * at any time before the first start on the copy.
 */
export async function whyOutdated(context: WithEngine, data: Data): Promise<Refusal | null> {
  const { movedFrom, oldStarts, hasFrontPageFailed } = await readLedger(data);
  if (movedFrom === undefined || hasFrontPageFailed !== null) return null;
  const old = await plainContainers(context, movedFrom);
  if (!old.ok) return old.refusal.code === 'compose-invalid' ? null : old.refusal;
  if (startsOf(old.value) === oldStarts && !old.value.some(({ isRunning }) => isRunning)) return null;
  return refusal(
    'migration-failed',
    `Something has started ${movedFrom} again, so the copy may lack its last writes.`,
    {
      remedy: 'Turn off what starts it, and repeat the take-over.',
    },
  );
}
