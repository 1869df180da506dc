import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import type { Plan, ProjectContract } from '../model/plan.ts';
import { projectOf } from '../model/project.ts';
import type { ProjectOutline } from '../model/project-outline.ts';
import type { AnyPlan } from '../model/site.ts';
import { confinedProject } from '../plan/preview-build.ts';
import { projectBuild } from '../plan/project-build.ts';

/** The time that the container engine gets to remove the containers once they have stopped. */
const REMOVAL_MS = 60_000;

/** Completes the plan of a project's generated recipe with what Compose has read. */
export function asProjectPlan(plan: Plan, bound: BindingDocument, outline: ProjectOutline | undefined): Plan {
  if (outline === undefined || plan.state === null) return plan;
  const [{ deadlines, health }, { document, binding }] = [plan, bound];
  const writtenDeadlines = Object(document.value['deadlines']);
  const stopMs = outline.graceMs + REMOVAL_MS;
  // Drop `sharedWriters`, because the outline may come from an earlier plan. Today's binding decides.
  const { sharedWriters: _, ...project } = outline.state;
  const build = projectBuild(plan.launch.secrets);
  return {
    ...plan,
    ...build,
    ...(binding.preview_of !== undefined && { runners: confinedProject(build.runners, plan.launch, binding) }),
    launch: { ...plan.launch, manager: withBoundLimits(outline.contract, binding) },
    // Unless the binding names a path, any answer shows that the route serves.
    health: { ...health, path: binding.compose?.health === undefined ? null : health.path },
    state: {
      ...plan.state,
      project: { ...project, ...(binding.state?.shared_writers === true && { sharedWriters: true }) },
    },
    deadlines: {
      ...deadlines,
      ...(!('stop_ms' in writtenDeadlines) && { stopMs }),
      ...(!('relinquish_ms' in writtenDeadlines) && { relinquishMs: stopMs }),
    },
  };
}

/** Applies the binding's limits. They replace any that the outline has brought from an earlier plan. */
function withBoundLimits(outline: ProjectContract, { compose }: Binding): ProjectContract {
  const { limits: _earlier, ...contract } = outline;
  const limits = Object.entries(compose?.limits ?? {})
    .filter(([name]) => contract.services.some((service) => service.name === name))
    .map(
      ([name, limit]) =>
        [name, { memoryBytes: limit.memory_bytes ?? null, cpuMillis: limit.cpu_millis ?? null }] as const,
    );
  return limits.length === 0 ? contract : { ...contract, limits: Object.fromEntries(limits) };
}

/** A commit may drop a service, so a limit without its service only gets a warning. */
export const idleLimitWarnings = ({ compose }: Binding, { contract }: ProjectOutline): string[] =>
  Object.keys(compose?.limits ?? {})
    .filter((name) => !contract.services.some((service) => service.name === name))
    .map((name) => `compose.limits names ${name}, but the project has no such service.`);

/** The outline that an earlier plan holds, for a check that cannot ask Compose. */
export function outlineIn(plan: AnyPlan): ProjectOutline | undefined {
  const [contract, state] = [projectOf(plan.launch), 'state' in plan ? plan.state?.project : undefined];
  return contract === null || state === undefined
    ? undefined
    : { contract, state, covers: {}, graceMs: 0, warnings: [] };
}

/** The grants that an earlier plan uses, and that the binding no longer has (I11). */
export const withdrawnFrom = ({ grants }: ProjectContract, { compose }: Binding): readonly string[] =>
  grants.filter((grant) => !compose?.grants.includes(grant) && !compose?.grants.includes(widerThan(grant)));

/** The wider grant that includes this one: writing a path includes reading it, and every address includes loopback. */
const widerThan = (grant: string): string =>
  grant.replace(/^(host-path:.*):ro$/, '$1').replace(/^port:127\.0\.0\.1:/, 'port:0.0.0.0:');
