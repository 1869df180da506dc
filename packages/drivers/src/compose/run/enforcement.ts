// Finds the limits that Docker cannot enforce. If a cgroup controller is missing, Docker usually drops the limit and
// starts the container anyway.

import type { ProjectContract, ProjectOutline } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { ProjectOrder } from '@idunn/release';
import { z } from 'zod';
import { readJson } from '../../runtime/containers/http.ts';
import type { ComposeModel, ModelService } from '../model.ts';
import type { WithEngine } from './engine-api.ts';
import { limitsOf } from './limits.ts';

export type LimitKinds = NonNullable<ProjectContract['unenforcedLimits']>;

/** Each limit's name in Docker's `/info`, in a service, and in its `deploy.resources.limits`. */
const NAMES = {
  memory: { info: 'MemoryLimit', service: 'mem_limit', deploy: 'memory' },
  CPU: { info: 'CpuCfsQuota', service: 'cpus', deploy: 'cpus' },
  processes: { info: 'PidsLimit', service: 'pids_limit', deploy: 'pids' },
} as const;
const KINDS: LimitKinds = ['memory', 'CPU', 'processes'];
const ENABLE =
  'Or enable the cgroup controllers that `docker info` warns of: on a Raspberry Pi, add cgroup_enable=memory to ' +
  'cmdline.txt and reboot. In LXC, the host must delegate them.';

export async function unenforcedLimits(context: WithEngine): Promise<Outcome<LimitKinds>> {
  const info = await readJson(context.engine, { method: 'GET', path: '/info' }, z.record(z.string(), z.unknown()));
  return info.ok ? ok(KINDS.filter((kind) => info.value[NAMES[kind].info] === false)) : info;
}

const cannotLimit = (kinds: LimitKinds): string => `Docker on this server cannot limit ${kinds.join(' or ')}.`;

export const notEnforceable = (kinds: LimitKinds, remedy: string): Refusal =>
  refusal('limit-not-enforceable', cannotLimit(kinds), { remedy: `${remedy} ${ENABLE}` });

/**
 * Decides what happens if Docker cannot enforce a limit. The plan is refused if the operator has set that limit, or if
 * the code may come from a fork. A branch's preview runs without Idunn's default limits, and its plan says so. A limit
 * in the compose file only gets a warning, as under plain Compose. Pure.
 */
export function withEnforcement(
  { boundLimits = [], isPreview, mayBeFork }: Pick<ProjectOrder, 'boundLimits' | 'isPreview' | 'mayBeFork'>,
  outline: ProjectOutline,
  { services }: ComposeModel,
  unenforced: LimitKinds,
): Outcome<ProjectOutline> {
  if (unenforced.length === 0) return ok(outline);
  // A missing CPU limit is tolerable, because by default a preview may use every core anyway.
  const vital = unenforced.filter((kind) => kind !== 'CPU');
  if (mayBeFork && vital.length > 0) {
    const remedy =
      'A pull request may come from a fork, so it runs only with limits. ' +
      'If you trust its code, push it to a branch of your repository and preview that.';
    return refused(notEnforceable(vital, remedy));
  }
  const unmet = unenforced.filter((kind) => boundLimits.includes(kind));
  if (unmet.length > 0) {
    const remedy = isPreview
      ? 'Run idunn edit, and remove that limit from [previews] and [compose.limits].'
      : `Leave that limit empty ${MARKS.underSettings}, or remove it with idunn edit.`;
    return refused(notEnforceable(unmet, remedy));
  }
  if (isPreview) return ok({ ...outline, contract: { ...outline.contract, unenforcedLimits: unenforced } });
  const warnings = unenforced.flatMap((kind) => {
    const names = Object.entries(services).flatMap(([name, service]) => (hasLimit(service, kind) ? name : []));
    if (names.length === 0) return [];
    return `${cannotLimit([kind])} It cannot apply the compose file’s limit for ${names.join(', ')}.`;
  });
  return ok({ ...outline, warnings: [...outline.warnings, ...warnings] });
}

const hasLimit = (service: ModelService, kind: LimitKinds[number]): boolean =>
  Number(service[NAMES[kind].service] ?? limitsOf(service)[NAMES[kind].deploy]) > 0;
