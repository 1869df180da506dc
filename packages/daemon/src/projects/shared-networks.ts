// Shares a network between a project and the others that name it.
import type { Requester } from '@idunn/authority';
import { type Binding, hasWebsite, pinnedRef, projectOf, sharedNetworksIn } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { CommonName, LinkChange } from '@idunn/schemas';
import { applyEdit, othersThan } from '../apps/domains/apply.ts';
import { type DomainDeps, readBound, readLive } from '../apps/domains/list.ts';
import { type Direction, directionOf, linksTo } from '../apps/links/direction.ts';
import { withSharedNetworks } from '../apps/links/text.ts';

/** The networks that a project shares or that others name too, in the commit `ref` or else in the live one. */
async function networksOf(deps: DomainDeps, binding: Binding, ref?: string): Promise<Outcome<CommonName[]>> {
  const { target, compose } = binding;
  if (compose === undefined) return ok([]);
  const { plan } = await readLive(deps, target);
  const commit = ref ?? (plan && pinnedRef(plan));
  const survey = await deps.hosts.local.release.surveyProject({ target, ...(commit && { ref: commit }) }, deps.signal);
  return survey.ok ? ok((survey.value.commonNames ?? []).filter(({ kind }) => kind === 'network')) : survey;
}

/** Like `networksOf`, but reads no commit if the machine has no other project. */
export async function networksOfOthers(deps: DomainDeps, own: Binding): Promise<Outcome<CommonName[]>> {
  const hasOthers = othersThan(deps, own.target).some(({ binding }) => binding.compose && binding.node === own.node);
  return hasOthers ? networksOf(deps, own) : ok([]);
}

/** Finds the named networks in a project's compose file. */
export async function networksToShare(
  deps: DomainDeps,
  binding: Binding,
  names: readonly string[],
  ref: string | undefined,
): Promise<Outcome<readonly CommonName[]>> {
  if (names.length === 0) return ok([]);
  const { target, compose, staging_of: staging, preview_of: preview } = binding;
  if (compose === undefined || (staging ?? preview) !== undefined) {
    const reason = `${target} shares no network, because only a Compose project in production does.`;
    return refused(refusal('request-invalid', reason, { remedy: `Run idunn up ${target} --link SERVICE:PORT.` }));
  }
  const found = await networksOf(deps, binding, ref);
  if (!found.ok) return found;
  const missing = names.find((name) => !found.value.some((one) => one.name === name));
  if (missing === undefined) return ok(found.value.filter(({ name }) => names.includes(name)));
  const remedy = `Write name: ${missing} under one of its networks, as in the other project’s file, and commit that.`;
  return refused(refusal('compose-invalid', `The compose file of ${target} has no network ${missing}.`, { remedy }));
}

/** The links that the networks imply, without those that a binding already settles. */
export function impliedLinks({ context }: DomainDeps, own: Binding, networks: readonly CommonName[]): Direction {
  const bindingOf = (target: string): Binding => context.fleet.last.fleet.bindings.get(target)?.binding ?? own;
  const directions = networks.map(({ isExternal, others }) =>
    directionOf(
      { target: own.target, isExternal, hasWebsite: hasWebsite(own) },
      others.map((other) => ({ ...other, hasWebsite: hasWebsite(bindingOf(other.target)) })),
    ),
  );
  const open = (role: keyof Direction): string[] =>
    [...new Set(directions.flatMap((one) => one[role]))].filter(
      (other) => !linksTo(own, other) && !linksTo(bindingOf(other), own.target),
    );
  return { providers: open('providers'), consumers: open('consumers'), undecided: open('undecided') };
}

/** Grants the networks to the other projects, and deploys the live commit of each that does not share them yet. */
export async function shareWithOthers(
  deps: DomainDeps,
  networks: readonly CommonName[],
  by: Requester,
): Promise<Outcome<Pick<LinkChange, 'notes' | 'deployments'>>> {
  const pairs = networks.flatMap(({ name, others }) => others.map(({ target }) => ({ name, target })));
  const [notes, deployments]: [string[], LinkChange['deployments']] = [[], []];
  for (const [target, ofTarget] of Map.groupBy(pairs, (pair) => pair.target)) {
    const bound = await readBound(deps, target);
    if (!bound.ok) return bound;
    const names = ofTarget.map(({ name }) => name);
    const [text, { plan }] = [withSharedNetworks(bound.value, names), await readLive(deps, target)];
    const live = sharedNetworksIn(projectOf(plan?.launch)?.grants);
    const deploys = plan !== undefined && names.some((name) => !live.includes(name));
    if (!deploys && text === bound.value.document.text) continue;
    const history = names.map((name) => ({ kind: 'network.shared', body: { name } }));
    const applied = await applyEdit(deps, bound.value, { text, history, deploys, by });
    if (!applied.ok) return applied;
    const when = deploys
      ? 'Idunn deploys its live commit again, and connects its containers while they run.'
      : 'It joins at its next start.';
    notes.push(`${target} now shares the network ${names.join(', ')}. ${when}`);
    if (applied.value !== null) deployments.push({ target, ...applied.value });
  }
  return ok({ notes, deployments });
}
