import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Upgrade } from '@idunn/client';
import {
  type AnyPlan,
  type BindingDocument,
  behaviourChanges,
  changesOnReturn,
  compileRoute,
  FALLBACK_RECIPE,
  type Fleet,
  faultsOf,
  GENERATED_RECIPE,
  hostQuestions,
  inputWarnings,
  sandboxChanges,
  sandboxQuestions,
} from '@idunn/config';
import { cachedSource, draftFacts, linuxSystem } from '@idunn/host';
import { acceptFlags, digestBytes, type Outcome, ok, questionsOf, unanswered } from '@idunn/kernel';
import { type HostPort, heldPackage, routeQuestions, whyNotReplanned, whyStagingAsks } from '@idunn/release';
import { passwordsIn } from '../../apps/variables/encrypt-passwords.ts';
import { RECORDS } from '../../core/context.ts';
import { openFleet } from '../../core/fleet/fleet-source.ts';
import { MACHINE } from '../../hosts/machine.ts';
import type { MaintenanceContext } from './context.ts';
import { livePlans, readRecords } from './records.ts';

type ServiceChange = NonNullable<Upgrade['changes']>[number];

const GIT_LIMIT_MS = 30_000;

/** Reads each binding and live recipe with this version, and names what differs from the release `since`. */
export async function serviceChanges(
  context: MaintenanceContext,
  { since, back }: { readonly since: string; readonly back?: true },
): Promise<Outcome<readonly ServiceChange[]>> {
  const opened = await openFleet(context.directory, context.account);
  if (!opened.ok) return opened;
  const { fleet } = opened.value.last;
  const { state } = fleet.directories;
  const plans = existsSync(join(state, RECORDS)) ? await readRecords(context, state, livePlans) : ok([]);
  if (!plans.ok) return plans;
  const host = draftFacts(context.account.environment, context.clock);
  const changes: ServiceChange[] = [];
  for (const [service, bound] of fleet.bindings) {
    const add = (kind: ServiceChange['kind'], texts: readonly string[]): void =>
      void changes.push(...texts.map((text) => ({ service, kind, text })));
    const plan = (Array.isArray(plans.value) && plans.value.find(({ target }) => target === service)) || null;
    add('behaviour', back ? changesOnReturn(since, bound) : behaviourChanges(since, bound, plan));
    add('warning', inputWarnings(bound.binding, plan));
    if (back) continue;
    const passwords = passwordsIn(bound.binding).map(([name]) => name);
    if (passwords.length > 0) add('behaviour', [`Idunn stores these variables as secrets: ${passwords.join(', ')}.`]);
    if (plan === null) continue;
    const isHere = plan.machine === MACHINE && bound.binding.node === MACHINE;
    const inputs = { fleet, binding: bound, hostFacts: isHere ? await sandboxFacts(host, fleet, bound) : {} };
    add('behaviour', sandboxChanges(plan, inputs));
    const questions = [
      ...(isHere ? sandboxQuestions(plan, inputs) : []),
      ...questionsOf(whyStagingAsks(bound.binding, plan)),
      ...unanswered(routeQuestions(bound.binding, compileRoute(bound, undefined)), bound.binding.accept),
    ];
    add(
      'question',
      questions.map(({ consent, danger }) => `${danger} To consent: ${acceptFlags([consent])}`),
    );
    const recipe = await liveRecipe(context, fleet, bound, plan);
    if (recipe === null || digestBytes(recipe) !== plan.source.recipeDigest) {
      add('unchecked', ['The live recipe is not on this machine. Check it afterwards with idunn plan.']);
      continue;
    }
    const refusal = await whyNotReplanned(fleet, bound, { plan, recipe }, isHere ? host : null);
    if (refusal === null) continue;
    const faults = faultsOf(refusal).map(({ file, line, message }) => `${file}:${line}: ${message}`);
    add('refused', faults.length > 0 ? faults : [refusal.reason]);
  }
  return ok(changes);
}

/** A step's sandbox is assumed to work wherever that of a rehearsal does. */
async function sandboxFacts(host: HostPort, fleet: Fleet, bound: BindingDocument) {
  const { unconfined = null } = await host.look(hostQuestions(fleet, bound));
  return { unconfined, sandboxesSteps: unconfined === null };
}

/**
 * Finds the live release's recipe on this machine, because the release itself does not contain it. Nothing is fetched,
 * since an upgrade must not depend on the network.
 */
async function liveRecipe(
  { account, clock, user }: MaintenanceContext,
  { directories, source }: Fleet,
  { binding }: BindingDocument,
  plan: AnyPlan,
): Promise<Uint8Array | null> {
  if (plan.package !== undefined) {
    const held = await heldPackage(directories.releases, plan.package.digest);
    return (held.ok && held.value?.recipe) || null;
  }
  if (plan.source.files !== undefined) return Buffer.from(plan.source.files[GENERATED_RECIPE] ?? '');
  if (plan.source.recipePath === FALLBACK_RECIPE) return Buffer.from(binding.source.fallback?.recipe ?? '');
  if (!existsSync(join(directories.cache, 'git'))) return null;
  const options = { directories, clock, reading: () => ({ uid: user.uid, ...source }) };
  const caches = cachedSource(linuxSystem(account.environment), options);
  const cached = await caches.cachedRecipe(plan.target, plan.source, AbortSignal.timeout(GIT_LIMIT_MS));
  return cached.ok ? cached.value : null;
}
