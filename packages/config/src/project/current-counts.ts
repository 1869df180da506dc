// Gives an earlier plan of a project the numbers of containers that its binding has today.
import { type Digest, digestJson } from '@idunn/kernel';
import type { Binding } from '../binding/schema.ts';
import type { Plan, ProjectContract } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';
import { type AnyPlan, isStaticPlan } from '../model/site.ts';

type Counts = Readonly<Record<string, number>>;
type ProjectCounts = Pick<ProjectContract, 'replicas' | 'fileReplicas' | 'scale'>;

/**
 * Returns the plan for a rollback to `release`. A service without a number in the binding gets that of the release's
 * compose file. The rehearsal refuses a number that this file rules out.
 */
export function withCurrentCounts(plan: AnyPlan, release: Digest, binding: Binding): AnyPlan {
  const project = projectOf(plan.launch);
  if (project === null || isStaticPlan(plan) || binding.preview_of !== undefined) return plan;
  // Today's numbers may need `shared_writers`, so a rollback to before that setting undoes them too.
  const losesSharing = binding.state?.shared_writers === true && plan.state?.project?.sharedWriters !== true;
  const wanted = losesSharing ? { ...project.replicas, ...project.scale } : boundCounts(binding, project);
  const current = withCounts(plan, project, countsFor(plan, project, wanted));
  return digestJson(current) === digestJson(plan) ? plan : { ...current, filesFrom: release };
}

function boundCounts({ replicas, compose }: Binding, { website, services }: ProjectContract): Counts {
  const main = website?.service ?? (services.length === 1 ? services[0]?.name : undefined);
  return { ...(main !== undefined && replicas > 1 && { [main]: replicas }), ...compose?.replicas };
}

/** A further replica cannot start without a website. So any other service has all its containers in the first. */
function countsFor({ route }: Plan, project: ProjectContract, wanted: Counts): ProjectCounts {
  const websites = route === null ? [] : [project.website, ...Object.values(project.websites ?? {})];
  const [replicas, fileReplicas, scale]: [Record<string, number>, Record<string, number>, Record<string, number>] = [
    {},
    {},
    {},
  ];
  for (const { name } of project.services.filter(({ isOneOff }) => !isOneOff)) {
    const written = project.fileReplicas?.[name] ?? project.replicas?.[name] ?? 1;
    const count = wanted[name] ?? written;
    // A website in `scale` has an obstacle.
    const isBalanced = websites.some((website) => website?.service === name) && project.scale?.[name] === undefined;
    if (isBalanced && Math.max(count, written) > 1) {
      replicas[name] = count;
      if (count !== written) fileReplicas[name] = written;
    } else if (wanted[name] !== undefined) scale[name] = count;
  }
  const entries = Object.entries({ replicas, fileReplicas, scale });
  return Object.fromEntries(entries.filter(([, counts]) => Object.keys(counts).length > 0));
}

function withCounts(plan: Plan, project: ProjectContract, counts: ProjectCounts): Plan {
  const { replicas: _highest, ...single } = plan;
  const { replicas: _replicas, fileReplicas: _file, scale: _scale, ...manager } = project;
  const highest = Math.max(1, ...Object.values(counts.replicas ?? {}));
  return {
    ...single,
    ...(highest > 1 && { replicas: highest }),
    launch: { ...plan.launch, manager: { ...manager, ...counts } },
  };
}

/** For a comparison, drops a project's numbers of containers. */
export function withoutCounts(plan: AnyPlan): AnyPlan {
  const project = projectOf(plan.launch);
  return project === null || isStaticPlan(plan) ? plan : withCounts(plan, project, {});
}

/** Whether one plan is the other after an `idunn scale`. */
export function differsOnlyInCounts(one: AnyPlan, other: AnyPlan): boolean {
  const countsIn = ({ launch }: AnyPlan): Digest =>
    digestJson({ ...projectOf(launch)?.replicas, ...projectOf(launch)?.scale });
  const restOf = (plan: AnyPlan): Digest =>
    digestJson({
      ...withoutCounts(plan),
      bindingDigest: null,
      filesFrom: null,
      promoted: null,
      source: { ...plan.source, selection: null },
    });
  return countsIn(one) !== countsIn(other) && restOf(one) === restOf(other);
}
