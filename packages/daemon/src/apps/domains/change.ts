import type { Requester } from '@idunn/authority';
import type { ChangeDomainsRequest, RouteChange } from '@idunn/client';
import { type Binding, boundWebsites, isClusterBinding, runtimeHas } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { readDomain } from '../../access/page/domain-record.ts';
import { planAddressMoves, removedBindings } from '../removal/addresses.ts';
import { addressesOf } from './address.ts';
import { applyEdit, othersThan, parseEdited } from './apply.ts';
import { ensureAuthority } from './authority.ts';
import { serverAddressOf } from './dns.ts';
import { holderOf } from './edit.ts';
import { requestedEdit } from './edit-request.ts';
import { withHostVariables } from './host-variables.ts';
import { type DomainDeps, dnsChecker, openPortNotes, readLive } from './list.ts';
import { twinOf } from './name.ts';
import { addressChanges, firstAddressNotes, protectionNotes } from './notes.ts';
import { setOpenPort } from './open-port.ts';
import { readRouted, refuseUnsupported } from './routed.ts';

export async function changeDomains(
  deps: DomainDeps,
  target: string,
  request: ChangeDomainsRequest,
  by: Requester,
): Promise<Outcome<RouteChange>> {
  const read = await readRouted(deps, target, request.redirect === true ? 'name-redirects' : null);
  if (!read.ok) return read;
  const [bound, { binding, document }] = [read.value, read.value];
  const { openPort, deploys = true, add = [], remove = [], to } = request;
  if (openPort !== undefined) {
    if (add.length + remove.length === 0) return setOpenPort(deps, bound, { openPort, deploys }, by);
    return refused(refusal('request-invalid', 'One request changes either the domains or the port.'));
  }
  if (to !== undefined && !runtimeHas(binding.workload, 'several-websites')) {
    const remedy = 'Leave out --to. Its domains lead to its main program.';
    return refused(refusal('request-invalid', `${target} has no containers to choose from.`, { remedy }));
  }

  const leftBehind = await removedBindings(deps.context, target);
  const others = othersThan(deps, target).flatMap((other) => (leftBehind.includes(other) ? [] : other.binding));
  const wanted = await requestedEdit(deps, { bound, others, live: (await readLive(deps, target)).plan }, request);
  if (!wanted.ok) return wanted;
  const { added, portNotes, edited: unplaced } = wanted.value;
  const { text } = unplaced.document;
  const taken = await whyTaken(deps, binding, unplaced.binding, others);
  if (taken !== null) return taken;
  if (
    unplaced.binding.route?.names.length === 0 &&
    isClusterBinding(binding) &&
    binding.route?.prefixes !== undefined
  ) {
    return refuseUnsupported(
      `The ingress would serve ${target} under every name.`,
      `Take prefixes out first, with idunn edit ${target}.`,
    );
  }

  const moves = await planAddressMoves(deps.context, document.file, text);
  const edited = parseEdited(deps, bound, text, moves);
  if (!edited.ok) return edited;
  const after = edited.value.binding;
  const websites = boundWebsites(after);
  const hasAcme = (name: string): boolean => websites.some(({ names, tls }) => names.includes(name) && tls?.acme);
  if (added.some(hasAcme) && !isClusterBinding(binding)) {
    const authority = await ensureAuthority(deps.context.fleet, request.agreeToTerms === true);
    if (!authority.ok) return authority;
  }

  const isDetailed = to !== undefined || websites.length > 1 || boundWebsites(binding).length > 1;
  const { history, additions, removals } = addressChanges(binding, after, isDetailed);
  const server = to === undefined ? undefined : await serverAddressOf(deps.hosts, binding);
  const variables = withHostVariables(bound, edited.value, server?.address);
  const { address, callers } = firstAddressNotes(
    bound,
    edited.value,
    othersThan(deps, target).map((other) => other.binding),
  );
  const addresses = addressesOf(after);
  const lacksTwin = (name: string): boolean =>
    /^www\.|^[^.]+\.[^.]+$/.test(name) &&
    (!isDetailed || add.includes(name)) &&
    !websites.some(({ names }) => names.includes(twinOf(name)));
  const notes = [
    ...additions,
    ...removals,
    ...protectionNotes(binding, after),
    ...portNotes,
    ...address,
    ...moves.map(({ note }) => note),
    ...callers,
    ...openPortNotes(after.route),
    ...variables.notes,
    ...added.filter(lacksTwin).map((name) => {
      const flag = addresses.get(name)?.website.key ? ` --to ${to}` : '';
      return `To redirect ${twinOf(name)} to it too: idunn domain add ${target} ${name}${flag} --redirect`;
    }),
    ...added
      .filter((name) => !hasAcme(name))
      .map((name) => `Idunn orders no certificate for ${target}. Yours must cover ${name}.`),
  ];

  const { check } = await dnsChecker(deps, after);
  const dns = await Promise.all(added.map((name) => check(name)));
  const applied = await applyEdit(deps, bound, { text: variables.text, history, deploys, by, moves });
  if (!applied.ok) return applied;
  const addressNotes = [...additions, ...address];
  return ok({ schema: 'idunn.route-change/v1', target, notes, addressNotes, dns, deployment: applied.value });
}

/** Refuses a new address that the dashboard or another service has. */
export async function whyTaken(
  { context: { fleet, store } }: Pick<DomainDeps, 'context'>,
  before: Binding,
  after: Binding,
  others: readonly Binding[],
): Promise<Outcome<never> | null> {
  const dashboardNames = [(await readDomain(store))?.name, URL.parse(fleet.last.fleet.page?.origin ?? '')?.hostname];
  const old = addressesOf(before);
  for (const [address, { name, website }] of addressesOf(after)) {
    if (name === null || old.has(address)) continue;
    const holder = dashboardNames.includes(name) ? 'the dashboard' : holderOf(name, website, others);
    if (holder !== undefined) return refused(refusal('domain-taken', `${name} belongs to ${holder}.`));
  }
  return null;
}
