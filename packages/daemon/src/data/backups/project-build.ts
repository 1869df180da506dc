import { backupVersionOf, lastServed } from '@idunn/authority';
import { codeVersionOf, type Plan, traitsOf } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { readDataRecords, readServicePlan } from '../../core/records.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';

type ProjectBuild = Pick<Plan, 'launch'> & { readonly release: Digest };

/** The build that a project's data belongs to. After a restore without code, it is not the one that served last. */
export async function projectBuild(
  store: DaemonContext['store'],
  { target, state }: Plan,
): Promise<ProjectBuild | undefined> {
  const records = traitsOf(state).hasPlainCopy && (await readDataRecords(store, target));
  if (!records) return undefined;
  const { revision } = backupVersionOf(records);
  const releases = [lastServed(records.target), ...(records.target.admissions ?? [])];
  const build = releases.find((release) => release !== null && codeVersionOf(release) === revision);
  const plan = build && (await readServicePlan(store, build.plan));
  return build && plan ? { release: build.release, launch: plan.launch } : undefined;
}

/** The build that a restore on a new server deploys, whichever commit the data belongs to. */
export async function liveBuild(
  store: DaemonContext['store'],
  target: string,
): Promise<{ readonly release: Digest; readonly commit: string } | undefined> {
  const built = await builtLast(store, target);
  return built === null ? undefined : { release: built.release, commit: built.plan.source.commit };
}
