import { type EngineEvent, isStopped, keyOf, recordsOf, releaseUp, type TargetRecord } from '@idunn/authority';
import { projectOf } from '@idunn/config';
import { ok, StoreFault } from '@idunn/kernel';
import type { ApiParts } from '../../access/api/deps.ts';
import { checkCommand } from '../../access/api/ending-routes.ts';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { readServicePlan } from '../../core/records.ts';
import { mayReplaceWaiting, withBoundLook } from '../../deploy/look/unattended.ts';
import { imageCheckMessage } from '../../monitoring/notify/message.ts';
import type { Notify } from '../../monitoring/notify/wiring.ts';
import { fleetContainers } from '../containers.ts';
import type { IdleProject } from './check.ts';
import { TagFollower, type TagFollowerDeps } from './follower.ts';
import { keyOfTags, TAGS_KIND, tagsSchema } from './record.ts';
import { followingTimeOf } from './time.ts';

const PULL_LIMIT_MS = 30 * 60_000;

export interface FollowedTags extends Pick<TagFollower, 'statusOf' | 'look' | 'stop'> {
  hear(event: EngineEvent): void;
}

/** Sets up the daily check of image tags. `api` is a function, because the API in turn needs the follower's status. */
export async function followTags(
  context: DaemonContext,
  drivers: Drivers,
  api: () => ApiParts,
  notify: Pick<Notify, 'tellPeople'>,
): Promise<FollowedTags> {
  const { store, fleet, machine, log } = context;
  const stopped = new AbortController();
  const timeOf = (target: string): string | undefined =>
    followingTimeOf(fleet.last.fleet.bindings.get(target)?.binding);
  const deps: TagFollowerDeps = {
    ...machine,
    timeOf,
    targets: () => [...fleet.last.fleet.bindings.keys()].filter((target) => timeOf(target) !== undefined),
    idle: (target) => idleProject(context, api(), target),
    newerImages(target, release) {
      const signal = AbortSignal.any([stopped.signal, AbortSignal.timeout(PULL_LIMIT_MS)]);
      return fleetContainers(context, drivers.hosts, api().engine).newerImages(target, release, signal);
    },
    async refusalOf(id) {
      const result = (await api().engine.transaction(id))?.result;
      return result?.outcome === 'done' ? 'waits-for-look' : result?.refusal?.code;
    },
    isRunning: async (id) => (await api().engine.transaction(id))?.result === null,
    async submit(update) {
      const command = withBoundLook(context, update);
      const checked = await checkCommand(api(), command, ok('known'));
      return checked.ok ? api().engine.submit(command) : checked;
    },
    async save(next) {
      const { kind } = await store.commit({ mutations: [{ key: keyOfTags(next.target), expect: 'any', next }] });
      if (kind !== 'committed') throw new StoreFault('store-write-failed', kind);
    },
    onFailure: (target, why) => notify.tellPeople(imageCheckMessage(fleet.last.fleet.id, target, why)),
    onFault: (err) => log.warn({ err, part: 'follow-tags' }, 'the tags were not checked'),
  };
  const records = (await recordsOf(store, TAGS_KIND, null)).map(({ value }) => tagsSchema.parse(value));
  const follower = new TagFollower(deps, records);
  return {
    statusOf: (target, liveIncarnation) => follower.statusOf(target, liveIncarnation),
    look: () => follower.look(),
    hear({ event, target }) {
      if (event === 'outcome' && timeOf(target) !== undefined) void follower.look();
    },
    stop() {
      const stopping = follower.stop();
      stopped.abort();
      return stopping;
    },
  };
}

async function idleProject(context: DaemonContext, api: ApiParts, target: string): Promise<IdleProject | null> {
  const { store } = context;
  // A frozen project counts as busy. Its update would wait for the freeze, and then run at an hour that nobody chose.
  if ((await api.engine.target(target))?.freezes.length !== 0) return null;
  const stored = await store.get(keyOf('target', target));
  if (stored === null) return null;
  const record = stored.value as unknown as TargetRecord;
  const live = releaseUp(record);
  if (live === null || isStopped(record) || record.queue.length > 0) return null;
  if (!mayReplaceWaiting(context, record)) return null;
  const { incarnation, release, revision, imagesMark } = live;
  const withOtherImages = record.admissions?.find((admission) => admission.imagesMark !== imagesMark);
  const project = withOtherImages && projectOf((await readServicePlan(store, withOtherImages.plan))?.launch);
  const previous = withOtherImages &&
    project && { release: withOtherImages.release, tags: project.services.flatMap(({ image }) => image ?? []) };
  return { generation: stored.generation, incarnation, release, revision, ...(previous && { previous }) };
}
