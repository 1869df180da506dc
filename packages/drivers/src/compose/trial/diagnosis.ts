// Finds the container that caused a failed start on a copy. The first to fail often only depended on that one.
import { pause, type Refusal } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import type { ComposeModel } from '../model.ts';
import type { RunnableProject } from '../ports.ts';
import { containersOf, lastLines, type ProjectContainer } from '../run/engine-api.ts';
import { describeExit } from '../run/starting.ts';
import { withDependencies } from './services.ts';
import type { StartFailure } from './verdict.ts';

const SHOWN = { containers: 3, linesOfFirst: 20, linesOfOthers: 5 } as const;
/** A container that has just been restarted gets this long to fail again. */
const RELAPSE_MS = 1_500;

export interface FailedStart {
  /** The refusal that `startProject` returned. */
  readonly refusal: Refusal;
  readonly changed: readonly string[];
  readonly website: string | null;
  /** The time limit, if it was reached. */
  readonly lateMs: number | null;
}

export interface Suspect {
  readonly container: ProjectContainer;
  readonly kind: 'ended' | 'late';
  readonly because: string;
}

/** The refusal's sentence without its quotation, as a clause. */
function clauseOf({ refusal: { reason }, lateMs }: FailedStart): string {
  const clause = reason.replace(/^(?:The time is up, and the|The) container |\.? Its last lines:[^]*|\.$/g, '');
  return lateMs === null ? clause : `after ${Math.round(lateMs / 1_000)} s, ${clause}`;
}

/** The containers that have failed, the likeliest cause first. Pure. */
export function suspectsOf(
  model: ComposeModel,
  containers: readonly ProjectContainer[],
  start: FailedStart,
): readonly Suspect[] {
  const { service: failedService, exitCode } = Object(start.refusal.detail) as {
    service?: string;
    exitCode?: number | null;
  };
  const suspects = [...Map.groupBy(containers, ({ service }) => service)].flatMap(([service, replicas]): Suspect[] => {
    const crashed = replicas.find((replica) => !replica.isRunning && replica.exitCode !== 0);
    const container = crashed ?? (service === failedService ? replicas[0] : undefined);
    if (container === undefined) return [];
    if (service !== failedService)
      return [{ container, kind: 'ended', because: `${service} ${describeExit(container)}` }];
    return [{ container, kind: typeof exitCode === 'number' ? 'ended' : 'late', because: clauseOf(start) }];
  });
  // Another container is blamed only if the deployment changed it, or if the one that failed the start needs it.
  const needed = withDependencies(model, failedService === undefined ? [] : [failedService]);
  const rank = ({ container: { service } }: Suspect): number => {
    const isChanged = start.changed.includes(service);
    if (service === failedService) return 0;
    if (needed.has(service)) return withDependencies(model, [service]).size - needed.size;
    return isChanged && failedService === start.website ? -1 : 1;
  };
  return suspects.toSorted((one, other) => rank(one) - rank(other));
}

export async function diagnose(
  context: ComposeContext,
  { model, placement, redact }: RunnableProject,
  start: FailedStart,
  signal: AbortSignal,
): Promise<StartFailure> {
  const { service, lastLines: quoted = [] } = Object(start.refusal.detail) as {
    service?: string;
    lastLines?: string[];
  };
  if (start.changed.some((name) => name !== service)) await pause(context.timers, RELAPSE_MS, signal);
  const containers = service === undefined ? null : await containersOf(context, placement.name);
  const suspects = suspectsOf(model, containers?.ok ? containers.value : [], start).slice(0, SHOWN.containers);
  const [first] = suspects;
  if (first === undefined) {
    const kind = start.lateMs === null ? 'other' : 'late';
    return { kind, service: service ?? null, because: clauseOf(start), lastLines: quoted };
  }
  // A terminal shows the last lines, so the log of the likeliest cause comes last.
  const logs = suspects.toReversed().map(async ({ container }) => {
    const count = container === first.container ? SHOWN.linesOfFirst : SHOWN.linesOfOthers;
    const lines = await lastLines(context, container, count, redact);
    return suspects.length > 1 ? lines.map((line) => `${container.service} | ${line}`) : lines;
  });
  const because = suspects.map((suspect) => suspect.because).join(', and ');
  return { kind: first.kind, service: first.container.service, because, lastLines: (await Promise.all(logs)).flat() };
}
