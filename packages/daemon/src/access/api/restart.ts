import type { Command, EngineApi, OperationReceipt } from '@idunn/authority';
import { faultsOf, isStaticPlan, type Plan, pinnedRef } from '@idunn/config';
import { type Code, digestJson, type Outcome, ok, type Refusal } from '@idunn/kernel';
import type { ApiParts } from './deps.ts';

type Restart = Extract<Command, { kind: 'restart' }>;

/** `asSealed` says why the restart keeps the old settings: the changed binding could not be planned. */
export type RestartReceipt = OperationReceipt & { readonly asSealed?: string };

/** Refusals caused by the machine's current state, not by the binding. */
const MACHINE_FAULTS: ReadonlySet<Code> = new Set<Code>([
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
  const oldPlan = await outdatedPlan(restart.target);
  const planned = oldPlan === null ? null : await plan(restart.target, pinnedRef(oldPlan), signal);
  if (planned?.ok === false && isBindingFault(planned.refusal)) return planned;

  const newPlan = planned?.ok === true && !isStaticPlan(planned.value) ? planned.value : null;
  const hasChanged = oldPlan !== null && newPlan !== null && !runsAlike(oldPlan, newPlan);
  const deployment: Command | null = oldPlan === null ? null : { ...restart, kind: 'up', ref: pinnedRef(oldPlan) };
  const [preferred, fallback] = hasChanged && deployment !== null ? [deployment, restart] : [restart, deployment];
  const submitted = await engine.submit(preferred);
  // A conflict may mean that this request is a repeat, and was first submitted as the other kind of command. It keeps
  // that kind, even if the settings were applied meanwhile.
  const isRepeat = !submitted.ok && submitted.refusal.code === 'operation-conflict' && fallback !== null;
  const receipt = isRepeat ? await engine.submit(fallback) : submitted;

  if (!receipt.ok || receipt.value.kind === 'up' || planned?.ok !== false) return receipt;
  const { code, reason, remedy } = planned.refusal;
  return ok({ ...receipt.value, asSealed: `${code}: ${reason} ${remedy}` });
}

const isBindingFault = (refusal: Refusal): boolean => faultsOf(refusal).some(({ code }) => !MACHINE_FAULTS.has(code));

/**
 * Whether two plans run the same process. The binding file's digest and how the commit was chosen are ignored, because
 * neither affects the process.
 */
export const runsAlike = (one: Plan, other: Plan): boolean => hashSettings(one) === hashSettings(other);

const hashSettings = (plan: Plan): string => digestJson({ ...plan, bindingDigest: null, source: null, unasked: null });
