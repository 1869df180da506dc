import type { JobRequest } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { prepareStart } from '../../runtime/activations/driver.ts';
import { logPathIn } from '../../runtime/activations/log-names.ts';
import { withHolderLogin } from '../../runtime/activations/logins.ts';
import type { PodLogs } from '../logs/pod-logs.ts';
import { labelsOf, type PodOwner } from '../names.ts';
import { type PodTemplate, podTemplate } from '../pods/template.ts';
import type { ClusterContext } from '../sets/context.ts';
import { setOf } from '../sets/read.ts';
import { createSecret } from '../sets/start.ts';
import { deleteAll } from '../sets/stop.ts';

export type JoinedPodContext = ClusterContext & { readonly podLogs: PodLogs };

export interface PodJoin extends Omit<JobRequest, 'job'> {
  readonly name: string;
  readonly environment?: Readonly<Record<string, string>>;
}

/** Makes the Secret and the pod template of a job or companion, and lets `create` start it. Its role is the lease's. */
export async function joinPod(
  context: ClusterContext,
  { name, environment, ...asked }: PodJoin,
  create: (owner: PodOwner, template: PodTemplate) => Promise<Outcome<unknown>>,
): Promise<Outcome<'started'>> {
  const { cluster, notes, options } = context;
  const [{ target, release, launch }, { activation }] = [asked, asked.activation];
  const owner = { fleet: cluster.fleet, target, activation, process: name };
  const closed = refused(refusal('join-closed', `${name} cannot start in ${activation}: its set is gone.`));
  if ((await notes.load(activation)) === null || setOf(cluster, { target, activation }) === null) return closed;
  const log = logPathIn(options.roots.logs, target, activation, name);
  const filled = await prepareStart(options, { ...asked, requestId: name, start: 'overlapping' }, log);
  const prepared = filled.ok ? await withHolderLogin(filled.value, options) : filled;
  if (!prepared.ok) return prepared;
  const image = await context.imageOf(release, launch);
  if (!image.ok) return image;
  const own = prepared.value.command;
  const program = { ...prepared.value, command: { ...own, environment: { ...own.environment, ...environment } } };
  const secret = await createSecret(context, owner, program);
  const created = secret.ok ? await create(owner, podTemplate(owner, program, image.value)) : secret;
  if (created.ok && setOf(cluster, { target, activation }) !== null) return ok('started');
  // A stop of the activation may have come too early to find these objects.
  await deleteAll(cluster, labelsOf(owner), 0);
  return created.ok ? closed : created;
}

/** Saves the log of a job or companion, and deletes its objects. It does not wait for the pod's end. */
export async function deleteJoined(
  { cluster, podLogs }: JoinedPodContext,
  owner: Omit<Required<PodOwner>, 'fleet'>,
  graceMs: number,
): Promise<Outcome<'deleted'>> {
  await podLogs.save(owner, owner.process);
  return deleteAll(cluster, labelsOf({ ...owner, fleet: cluster.fleet }), Math.ceil(graceMs / 1_000));
}
