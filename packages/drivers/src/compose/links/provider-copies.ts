// Starts copies of the projects that a copy needs, so that it finds its database without reaching the live one (C2).
import { dirname, join } from 'node:path';
import { type LaunchContract, projectOf, sharedNetworkGrant, sharedNetworksIn } from '@idunn/config';
import { ownsContainers, storedNotes } from '../activation/notes.ts';
import { copyPlacement } from '../names.ts';
import { prepareProject } from '../run/prepare.ts';
import type { IsolatedCopy } from '../trial/copy.ts';
import { copyLiveData } from '../trial/layers.ts';
import { readMemo } from '../trial/memo.ts';
import { fitting, leavingOut, withoutUnfit } from '../trial/selection.ts';
import { withDependencies } from '../trial/services.ts';
import { type CopyStart, type NotStarted, startIsolated, yieldCopy } from '../trial/start.ts';
import { freeMemoryBytes, memoryOfServices } from '../trial/usage.ts';
import { attachmentsOf } from './attachments.ts';

/** The time limit of a provider's start is long, because a database first recovers, as after a power cut. */
const START_MS = 300_000;

type Consumer = Pick<CopyStart, 'project' | 'progress'>;

/** Call it in the copy's background work, after `clearCopy`. Returns `null` once all providers run. */
export async function startProviders(
  copy: IsolatedCopy,
  start: Consumer,
  signal: AbortSignal,
): Promise<NotStarted | null> {
  for (const provider of projectOf(start.project.launch)?.providers ?? []) {
    start.progress?.({ step: 'trial', text: `starting a copy of ${provider}` });
    const why = await startProvider(copy, provider, start, signal);
    if (why === null) continue;
    const because = `it needs a copy of ${provider}, and ${why.replace(/\.$/, '')}`;
    return { ok: false, failure: { kind: 'other', service: null, provider, because, lastLines: [] } };
  }
  return null;
}

/** The provider's copy lies inside its consumer's, so it waits for no other copy, and is cleaned up with that one. */
function providerCopy({ context, placement, standIns }: IsolatedCopy, provider: string): IsolatedCopy {
  const directory = join(dirname(standIns), 'providers', provider);
  return {
    context,
    placement: {
      ...copyPlacement(context, provider, `for-${placement.name}`, join(directory, 'data')),
      privateDirectory: join(placement.privateDirectory, 'providers', provider),
    },
    standIns: join(directory, 'stand-ins'),
    sharesOn: placement,
  };
}

/** The provider's own deployment with the grant may still be under way, so its copy gets the consumer's networks. */
function withNetworksOf(consumer: LaunchContract, launch: LaunchContract): LaunchContract {
  const [shared, project] = [sharedNetworksIn(projectOf(consumer)?.grants).map(sharedNetworkGrant), projectOf(launch)];
  return project === null ? launch : { ...launch, manager: { ...project, grants: [...project.grants, ...shared] } };
}

/** Returns why the provider's copy does not run, or `null` if it does. */
async function startProvider(
  consumer: IsolatedCopy,
  target: string,
  { project: { launch: consumerLaunch }, progress }: Consumer,
  signal: AbortSignal,
): Promise<string | null> {
  const { context } = consumer;
  const notes = await storedNotes(context.directories.runtime);
  const live = notes.find((note) => note.target === target && note.phase === 'running' && ownsContainers(note));
  if (live === undefined) return `${target} does not run on this machine now`;
  const copy = providerCopy(consumer, target);
  const launch = withNetworksOf(consumerLaunch, live.launch);
  const prepared = await prepareProject(context, { target, release: live.release, launch }, copy.placement, signal);
  if (!prepared.ok) return prepared.refusal.reason;

  // Start only what the consumer can reach, and what that needs.
  const project = prepared.value;
  const networks = sharedNetworksIn(projectOf(consumerLaunch)?.grants);
  const reached = attachmentsOf(project).flatMap(({ network, service }) => (networks.includes(network) ? service : []));
  const needed = withDependencies(project.model, reached);
  const shape = { model: project.model, website: null, changed: [] };
  const unneeded = Object.keys(project.model.services).filter((name) => !needed.has(name));
  const wanted = withoutUnfit(
    shape,
    (await readMemo(context, target)).unfit,
    leavingOut(shape, new Map(), unneeded, 'memory'),
  );
  const leftOut = fitting(shape, wanted, await memoryOfServices(context, target), freeMemoryBytes());
  if (typeof leftOut === 'string') return leftOut;
  if (leftOut.size > wanted.size) return 'the machine lacks the memory for that';

  consumer.providers = [...(consumer.providers ?? []), copy];
  const copied = await copyLiveData(copy, { state: live.state, progress }, signal);
  if (!copied.ok) return copied.refusal.reason;
  copy.size = copied.value;
  yieldCopy(copy);
  const how = { hasNetwork: false, changed: [], runsOneOffs: false, timeoutMs: START_MS };
  const started = await startIsolated(copy, { ...how, project, health: live.health, leftOut }, signal);
  if (started.ok) started.visitor.close();
  return started.ok ? null : `on that copy, ${started.failure.because}`;
}
