// Finds what the release `6cc5d56c` would get wrong in a Compose project. Its own check passes, because these features
// use only fields that it knows, or are still live after their keys have left the binding.
import type { FleetCheck } from '@idunn/client';
import { type AnyPlan, type Fleet, isStaticPlan, PUSHED_ORIGIN, projectOf, registryPinsOf } from '@idunn/config';
import { MOUNT_MODES_FILE, readMountModes } from '@idunn/kernel/text';
import { readPolicy } from '@idunn/release';
import type { SecretStore } from '@idunn/system';

type ProjectUse = NonNullable<FleetCheck['projectUses']>[number];

export async function projectUses(
  plans: readonly AnyPlan[],
  secrets: Pick<SecretStore, 'read'>,
): Promise<ProjectUse[]> {
  const uses: ProjectUse[] = [];
  for (const plan of plans) {
    const file = projectOf(plan.launch)?.untracked[MOUNT_MODES_FILE];
    const modes = file && 'secret' in file ? await secrets.read(plan.target, file.secret) : null;
    uses.push(...routeUses(plan), ...usesBy(plan, readMountModes(modes?.ok ? String(modes.value) : '')));
  }
  return uses;
}

/** That release accepts the policy, and then refuses each deployment of the project. */
export async function canaryUses({ root, bindings }: Pick<Fleet, 'root' | 'bindings'>): Promise<ProjectUse[]> {
  const uses: ProjectUse[] = [];
  for (const [target, bound] of bindings) {
    const read = bound.binding.compose === undefined ? null : await readPolicy(root, bound);
    if (!read?.ok || read.value?.policy.rollout === undefined) continue;
    uses.push({
      what: `${target} has canary rollouts, so it could not be deployed again`,
      remedy: `Run idunn rollout disable ${target}, or name a policy without [rollout] in its binding.`,
    });
  }
  return uses;
}

/**
 * That release would take each further replica for the whole project. It runs the compose file's numbers by itself,
 * from its next deployment on. `stopped` names the services that are down, and so have no replica.
 */
export function replicaUses(
  { bindings }: Pick<Fleet, 'bindings'>,
  plans: readonly AnyPlan[],
  stopped: readonly string[],
): ProjectUse[] {
  return plans.flatMap(({ target, launch }) => {
    const project = projectOf(launch);
    if (project === null) return [];
    const use = (names: readonly string[], remedy: string): ProjectUse => ({
      what: `${target} has replicas of ${names.join(', ')}`,
      remedy,
    });
    const { compose, replicas: main = 1 } = bindings.get(target)?.binding ?? {};
    const bound = Object.keys(compose?.replicas ?? {});
    if (bound.length > 0)
      return use(bound, `Run idunn scale ${target} ${bound.map((name) => `${name}=default`).join(' ')}.`);
    if (main > 1) return use(['its first website'], `Take replicas out of the binding. Then run idunn up ${target}.`);
    if (stopped.includes(target)) return [];
    const [balanced, scaled] = [Object.keys(project.replicas ?? {}), Object.keys(project.scale ?? {})];
    if (balanced.length === 0) return scaled.length === 0 ? [] : use(scaled, `Run idunn up ${target}.`);
    return use(
      balanced,
      `Run idunn down ${target} now, and idunn up ${target} after the return. ` +
        'To avoid that pause, deploy a compose file without those replicas first.',
    );
  });
}

/** That release's router does not start while any service's route has one of these fields. */
function routeUses({ target, route }: AnyPlan): readonly ProjectUse[] {
  const use = (what: string, key: string): ProjectUse => ({
    what: `${target} ${what}`,
    remedy: `Take ${key} out of the binding. Then run idunn up ${target}.`,
  });
  return [
    ...(route?.websites === undefined ? [] : [use('serves several websites', 'compose.websites')]),
    ...(route?.allow === undefined ? [] : [use('admits only some addresses', 'route.allow')]),
  ];
}

function usesBy(plan: AnyPlan, modes: Readonly<Record<string, string>>): readonly ProjectUse[] {
  const project = projectOf(plan.launch);
  if (project === null || isStaticPlan(plan)) return [];
  const { target, source, state } = plan;
  const stored = Object.keys(project.untracked);
  const inData = state?.project?.volumes ?? [];
  const writable = stored.filter((path) => inData.includes(`files/${path}`));
  const fromRegistries = registryPinsOf(plan);

  const use = (names: readonly string[], what: (names: string) => string, remedy: (names: string) => string) =>
    names.length === 0
      ? []
      : { what: what(names.join(', ')), remedy: `${remedy(names.join(', '))}. Then run idunn up ${target}.` };
  return [
    use(
      project.grants.filter((grant) => /^(?:shared|private)-network:/.test(grant)),
      (names) => `${target} has the grant ${names}, so it would lose that network`,
      (names) => `Take ${names} out of the binding, and external: true out of that network in the compose file`,
    ),
    use(
      project.leftOut ?? [],
      (names) => `${target} runs without ${names}, so it could not start again`,
      (names) => `Take ${names} out of the compose file, and compose.leave_out out of the binding`,
    ),
    use(
      plan.launch.links?.map(({ name }) => name) ?? [],
      (names) => `${target} would lose its link to ${names}`,
      () => 'Take [link] out of the binding',
    ),
    use(
      project.files.filter((path) => stored.includes(path)),
      (names) => `${target} runs the stored compose file ${names}, so it could not be deployed again`,
      (names) => `Commit ${names}`,
    ),
    use(
      source.gitlinks.flatMap(({ origin, path }) => (origin === PUSHED_ORIGIN ? path : [])),
      (names) => `${target} has the pushed submodule ${names}, so it could not be deployed again`,
      (names) => `Add a [[source.submodule]] with path, origin and ref for ${names} to the binding`,
    ),
    use(
      writable,
      (names) => `${target} would lose what its containers write to the stored ${names}`,
      (names) => `If no container writes to ${names}, mount that with :ro. Otherwise commit the container’s version`,
    ),
    use(
      stored.filter((path) => modes[path] !== undefined && !writable.includes(path)),
      (names) => `${target} would lose the owner and mode of the stored ${names}`,
      (names) => `If root and the mode 644 do for ${names}, take ${MOUNT_MODES_FILE} out of the binding`,
    ),
    use(
      Object.keys(project.pinnedImages ?? {}).filter((name) => !Object.hasOwn(fromRegistries, name)),
      (names) => `${target} would keep its present image of ${names} for every new commit`,
      () => 'Make a new commit',
    ),
  ].flat();
}
