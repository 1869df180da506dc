// Decides how many containers each service gets, and among which of them the router balances. Pure.
import { type ProjectContract, REPLICA_LIMIT } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { ProjectOrder } from '@idunn/release';
import type { ComposeModel } from '../model.ts';
import { writableMounts } from '../overlap/mounts.ts';
import { exclusiveFeaturesIn, type PauseCause } from '../overlap/obstacles.ts';
import { countOf, isDeclaredOneOff } from '../run/services.ts';

export interface ProjectCounts extends Pick<ProjectContract, 'replicas' | 'fileReplicas' | 'scale'> {
  readonly warnings: readonly string[];
}

type Outlined = Pick<ProjectContract, 'services' | 'website' | 'websites' | 'ports'>;

/**
 * A number of the binding is refused if the service has an obstacle. A number of the compose file never is, because
 * Compose runs that file. Its containers then all run, and the first gets the requests.
 */
export function countsOf(order: ProjectOrder, model: ComposeModel, project: Outlined): Outcome<ProjectCounts> {
  const { target, scale: bound } = order;
  if (order.isPreview) return ok({ warnings: [] });
  const names = project.services.map(({ name }) => name);
  const main = project.website?.service ?? (names.length === 1 ? names[0] : undefined);
  const counts = { ...(bound && bound.main > 1 && { [main ?? 'a website']: bound.main }), ...bound?.counts };
  const routed = order.routeAddresses.length > 0 ? [project.website, ...Object.values(project.websites ?? {})] : [];
  const [replicas, scale]: [Record<string, number>, Record<string, number>] = [{}, {}];
  const fileReplicas: Record<string, number> = {};
  // A commit may drop a service, so a number without its service only gets a warning.
  const warnings = Object.keys(counts)
    .filter((name) => !names.includes(name))
    .map((name) => `The binding has replicas of ${name}, but the project has no such service.`);

  for (const name of names) {
    const [written, wanted] = [countOf(model.services[name] ?? {}), counts[name]];
    const count = wanted ?? written;
    const isWebsite = routed.some((website) => website?.service === name);
    if ((count === 1 && written === 1) || (!isWebsite && count === written)) continue;

    const isShared = wanted !== undefined && bound?.sharedWriters === true;
    const obstacle = obstacleOf(model, name, { ports: project.ports, count, isShared });
    if (obstacle === null && isWebsite) replicas[name] = count;
    else if (obstacle !== null && count > written) return refused(notScalable(target, name, count, obstacle));
    else if (count !== written) scale[name] = count;
    if (name in replicas && count !== written) fileReplicas[name] = written;
    if (obstacle !== null && isWebsite && count > 1) warnings.push(unbalancedWarning(target, name, count, obstacle));
  }
  const isSet = (counts: object): boolean => Object.keys(counts).length > 0;
  return ok({
    ...(isSet(replicas) && { replicas }),
    ...(isSet(fileReplicas) && { fileReplicas }),
    ...(isSet(scale) && { scale }),
    warnings,
  });
}

function obstacleOf(
  model: ComposeModel,
  name: string,
  { ports, count, isShared }: Pick<Outlined, 'ports'> & { readonly count: number; readonly isShared: boolean },
): PauseCause | null {
  if (isDeclaredOneOff(model, name)) return { because: 'it is a one-off container, which runs once' };
  if (count > REPLICA_LIMIT) return { because: `a service has at most ${REPLICA_LIMIT} replicas` };
  return featuresCause(model, name, ports) ?? (isShared ? null : sharedMountsCause(model, name));
}

export function featuresCause(model: ComposeModel, name: string, ports: Outlined['ports']): PauseCause | null {
  const features = [
    ...(ports.some(({ service }) => service === name) ? ['a published port that is no website'] : []),
    ...exclusiveFeaturesIn(model, name),
  ];
  if (features.length === 0) return null;
  return { because: `it has ${features.join(' and ')}`, remedy: 'take that out of the compose file' };
}

export function sharedMountsCause(model: ComposeModel, name: string): PauseCause | null {
  const targets = writableMounts(model, name).map(({ target }) => target);
  if (targets.length === 0) return null;
  return {
    because: `its containers would all write to ${targets.join(', ')}`,
    remedy:
      'mount that with :ro, or set shared_writers = true under [state] in the binding if they may all write there ' +
      'at once, as with uploads but never a database',
  };
}

export function notScalable(target: string, name: string, count: number, { because, remedy }: PauseCause): Refusal {
  const keep = `the number of the compose file, with idunn scale ${target} ${name}=default.`;
  return refusal('replicas-unsupported', `${name} of ${target} cannot have ${count} replicas, because ${because}.`, {
    remedy: remedy === undefined ? `Keep ${keep}` : `To allow it, ${remedy}. Or keep ${keep}`,
  });
}

function unbalancedWarning(target: string, name: string, count: number, { because, remedy }: PauseCause): string {
  const advice = remedy && ` To balance them, ${remedy}. Then run idunn scale ${target} ${name}=${count}.`;
  const warning = `${name} runs ${count} containers, but only the first container gets requests, because ${because}.`;
  return warning + (advice ?? '');
}
