// What status, doctor and the sampler learn about the containers of a Compose project.
import type { TargetView } from '@idunn/authority';
import type { DeepReadonly, ProjectStatus, TargetStatus } from '@idunn/client';
import { type Plan, projectOf } from '@idunn/config';
import type { LocalHost } from '@idunn/host';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { websiteViews } from '../apps/domains/website-views.ts';
import type { RecordReader } from '../core/records.ts';
import { admittedOf, servedLast } from '../deploy/verify/dossier.ts';

type Containers = LocalHost['containers'];

/**
 * Reads the status of a project's containers, or `undefined` if the target is not a project. `isSettled` says that all
 * of them should be running. `planned` takes the place of the plan that serves.
 */
export type ReadProject = (target: string, isSettled: boolean, planned?: Plan) => Promise<ProjectStatus | undefined>;

export const projectReader =
  (store: RecordReader, containers: Containers, { withImages = false } = {}): ReadProject =>
  async (target, isSettled, planned) => {
    if (!containers.has(target)) return undefined;
    const plan = planned ?? (await servedLast(store, target))?.plan ?? null;
    if (plan !== null && projectOf(plan.launch) === null) return undefined;
    const admittedMs = (await admittedOf(store, target))?.admittedAt.wallMs ?? 0;
    const status = await containers.status(target, { plan, isSettled, admittedMs, withImages });
    return status && plan?.route ? { ...status, websites: websiteViews(plan) } : status;
  };

export const isSettled = ({ admitted, transaction }: Pick<TargetView, 'admitted' | 'transaction'>): boolean =>
  admitted !== null && transaction === null;

/** Why a project's indexes may be wrong. It is refused if that is not known. */
export async function wrongIndexesOf(read: ReadProject, target: string): Promise<Outcome<readonly string[]>> {
  const status = await read(target, false);
  const isKnown = status !== undefined && status.unknownBecause === undefined;
  return isKnown ? ok(status.wrongIndexes ?? []) : refused(refusal('evidence-unknown', `${target} was not seen.`));
}

/** What is wrong with a project's containers, as the detail of an incident. */
export function troubleOf({ containers, unknownBecause }: DeepReadonly<ProjectStatus>): string | undefined {
  if (unknownBecause !== undefined) return 'the container engine does not answer';
  const troubles = containers.flatMap(({ name, trouble }) =>
    trouble === null ? [] : `its container ${name} ${trouble}`,
  );
  return troubles.length === 0 ? undefined : troubles.join('; ');
}

/**
 * Corrects a project's health by the state of its containers. A website that answers is not enough, and a container
 * engine that does not answer proves nothing (I10).
 */
export function healthWith(
  health: TargetStatus['health'],
  project: DeepReadonly<ProjectStatus>,
): TargetStatus['health'] {
  if (health !== 'healthy' || troubleOf(project) === undefined) return health;
  return project.unknownBecause === undefined ? 'degraded' : 'unknown';
}
