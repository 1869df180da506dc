import { type AnyPlan, type BindingDocument, type Fleet, hostQuestions } from '@idunn/config';
import { type Refusal, seen } from '@idunn/kernel';
import type { HostPort } from '../ports/host-port.ts';
import { plannerOf } from '../service/choose-planner.ts';

/**
 * Why this version would refuse to plan the live commit again, or `null`. It changes nothing, and takes the source, the
 * signer and the providers from the live plan. Without `host`, the service runs elsewhere and only its recipe is read.
 */
export async function whyNotReplanned(
  fleet: Fleet,
  bound: BindingDocument,
  live: { readonly plan: AnyPlan; readonly recipe: Uint8Array },
  host: HostPort | null,
): Promise<Refusal | null> {
  const { plan } = live;
  const check = plannerOf(bound.binding).checkOf(bound.binding, live.recipe, plan.source.recipePath);
  if (!check.ok) return check.refusal;
  if (host === null) return null;
  // In a region, the values of secrets may have come from another machine.
  const carried = bound.binding.region === undefined ? [] : Object.keys(bound.binding.secret);
  const hostFacts = { ...(await host.look(hostQuestions(fleet, bound))), signer: seen(plan.signer), carried };
  const checked = check.value({ fleet, machine: plan.machine, binding: bound, facts: plan.source, hostFacts }, plan);
  return checked.ok ? null : checked.refusal;
}
