import type { JobRequest } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { prepareJoin } from '../../runtime/activations/driver.ts';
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

/**
 * Makes the Secret and the pod template of a job or companion, and lets `create` start the pod. The pod logs in with
 * the lease's database role.
 */
export async function joinPod(
  context: ClusterContext,
  asked: PodJoin,
  create: (owner: PodOwner, template: PodTemplate) => Promise<Outcome<unknown>>,
): Promise<Outcome<'started'>> {
  const { cluster, notes, options } = context;
  const [{ name, target, release, launch }, { activation }] = [asked, asked.activation];
  const owner = { fleet: cluster.fleet, target, activation, process: name };
  const closed = refused(refusal('join-closed', `${name} cannot start in ${activation}: its set is gone.`));
  if ((await notes.load(activation)) === null || setOf(cluster, { target, activation }) === null) return closed;
  const program = await prepareJoin(options, asked);
  if (!program.ok) return program;
  const image = await context.imageOf(release, launch);
  if (!image.ok) return image;
  const secret = await createSecret(context, owner, program.value);
  const created = secret.ok ? await create(owner, podTemplate(owner, program.value, image.value)) : secret;
  if (created.ok && setOf(cluster, { target, activation }) !== null) return ok('started');
  // Delete the objects here, because a stop of the activation may have come too early to find them.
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
