import type { Command, EngineApi, OperationReceipt } from '@idunn/authority';
import { faultsOf, isStaticPlan, type Plan, pinnedRef } from '@idunn/config';
import { type Code, digestJson, type Outcome, ok, type Refusal } from '@idunn/kernel';
import type { ApiParts } from './deps.ts';

type Restart = Extract<Command, { kind: 'restart' }>;

/** `asSealed` says why the restart keeps the old settings: the changed binding could not be planned. */
export type RestartReceipt = OperationReceipt & { readonly asSealed?: string };

/** Refusals caused by the machine's current state, not by the binding. */
const OF_MACHINE: ReadonlySet<Code> = new Set<Code>([
  'end-not-provable',
  'host-directory-unreadable',
  'host-program-missing',
  'port-forbidden',
  'port-taken',
  'rehearsal-exposed',
  'secret-unusable',
  'signer-missing',
  'state-group-unusable',
  'steward-unusable',
  'workload-user-unusable',
]);

/**
 * A restart applies changed settings. If the binding now gives a different plan, the restart becomes a deployment of
 * the same commit, which builds and obeys a freeze. An invalid binding is refused. If planning fails for another
 * reason, the release restarts with its old settings, and the receipt says so.
 */
export async function submitRestart(
  {
    engine,
    plan,
    outdatedPlan,
  }: Pick<ApiParts, 'plan' | 'outdatedPlan'> & { readonly engine: Pick<EngineApi, 'submit'> },
  restart: Restart,
  signal: AbortSignal,
): Promise<Outcome<RestartReceipt>> {
  const before = await outdatedPlan(restart.target);
  const planned = before === null ? null : await plan(restart.target, pinnedRef(before), signal);
  if (planned?.ok === false && isOfText(planned.refusal)) return planned;
  const next = planned?.ok === true && !isStaticPlan(planned.value) ? planned.value : null;
  const isOther = before !== null && next !== null && !runsAlike(before, next);
  const deployment: Command | null = before === null ? null : { ...restart, kind: 'up', ref: pinnedRef(before) };
  const [first, second] = isOther && deployment !== null ? [deployment, restart] : [restart, deployment];
  const taken = await engine.submit(first);
  // A repeated request keeps the kind of the first one, even if the settings were applied meanwhile.
  const isRepeat = !taken.ok && taken.refusal.code === 'operation-conflict' && second !== null;
  const receipt = isRepeat ? await engine.submit(second) : taken;
  if (!receipt.ok || receipt.value.kind === 'up' || planned?.ok !== false) return receipt;
  const { code, reason, remedy } = planned.refusal;
  return ok({ ...receipt.value, asSealed: `${code}: ${reason} ${remedy}` });
}

const isOfText = (refusal: Refusal): boolean => faultsOf(refusal).some(({ code }) => !OF_MACHINE.has(code));

/** Ignores the binding file's digest and how the commit was chosen, because neither affects the process. */
export const runsAlike = (one: Plan, other: Plan): boolean => settingsOf(one) === settingsOf(other);

const settingsOf = (plan: Plan): string => digestJson({ ...plan, bindingDigest: null, source: null, unasked: null });
