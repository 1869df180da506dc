// Adds and removes a service's links, and shares its networks. Repeating a request changes nothing.
import { isDeepStrictEqual } from 'node:util';
import type { Requester } from '@idunn/authority';
import {
  type Binding,
  type BindingDocument,
  boundGrants,
  checkLinks,
  refusedFaults,
  runtimeHas,
  sharedNetworksIn,
} from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ChangeLinksRequest, LinkChange } from '@idunn/schemas';
import { impliedLinks, networksToShare, shareWithOthers } from '../../projects/shared-networks.ts';
import { applyEdit, parseEdited, refuseBusy } from '../domains/apply.ts';
import { type DomainDeps, readBound } from '../domains/list.ts';
import { readRedeployment } from '../redeployment.ts';
import { grantLogins } from './logins.ts';
import { type BoundLink, linkTo, withLink, withSharedNetworks } from './text.ts';

type NamedLink = readonly [name: string, link: BoundLink];

export async function changeLinks(
  deps: DomainDeps,
  target: string,
  { add = [], remove = [], share = [], ref, deploys = true }: ChangeLinksRequest,
  by: Requester,
): Promise<Outcome<LinkChange>> {
  const bound = await readBound(deps, target);
  if (!bound.ok) return bound;
  const { binding } = bound.value;
  const networks = await networksToShare(deps, binding, share, ref);
  if (!networks.ok) return networks;

  const { bindings } = deps.context.fleet.last.fleet;
  const implied = impliedLinks(deps, binding, networks.value);
  const isUnnamed = (service: string): boolean =>
    !remove.includes(service) && add.every((one) => one.service !== service);
  const wanted: typeof add = [...add, ...implied.providers.filter(isUnnamed).map((service) => ({ service }))];
  const added = wanted
    .map(
      ({ service, name = service, port }): NamedLink => [name, linkTo(service, port, bindings.get(service)?.binding)],
    )
    .filter(([name, link]) => !isDeepStrictEqual({ ...binding.link?.[name], wait: 0 }, { ...link, wait: 0 }));
  const removed = remove.filter((name) => binding.link?.[name] !== undefined);
  const newlyShared = share.filter((name) => !sharedNetworksIn(boundGrants(binding)).includes(name));
  const text = [...removed.map((name) => [name, null] as const), ...added].reduce(
    (edited, [name, link]) => withLink(edited, name, link),
    withSharedNetworks(bound.value, share),
  );
  // Check this binding before any other is changed.
  const checked = checkEdit(deps, bound.value, text, added);
  if (!checked.ok) return checked;
  const { blocker } = await readRedeployment(deps.context.store, deps.parts.engine, target);
  if (deploys && blocker !== undefined && text !== bound.value.document.text) return refuseBusy(target);

  const others = await shareWithOthers(deps, networks.value, by);
  if (!others.ok) return others;
  const logins = await grantLogins(deps, binding, added, by);
  if (!logins.ok) return logins;
  const history = [
    ...newlyShared.map((name) => ({ kind: 'network.shared', body: { name } })),
    ...removed.map((name) => ({ kind: 'link.removed', body: { name } })),
    ...added.map(([, { service }]) => ({ kind: 'link.added', body: { name: service } })),
  ];
  const own = history.length === 0 ? ok(null) : await applyEdit(deps, bound.value, { text, history, deploys, by });
  if (!own.ok) return own;
  return ok({
    schema: 'idunn.link-change/v1',
    target,
    notes: [
      ...others.value.notes,
      ...remove.map((name) => `${target} has no link ${name}${removed.includes(name) ? ' any more' : ''}.`),
      ...added.flatMap((link) => describeLink(binding, link, bindings.get(link[1].service)?.binding)),
      ...logins.value,
      ...implied.consumers.map((other) => `If ${other} needs ${target}, run: idunn up ${other} --link ${target}`),
    ],
    undecided: implied.undecided.filter(isUnnamed),
    deployments: [...others.value.deployments, ...(own.value === null ? [] : [{ target, ...own.value }])],
  });
}

/** A link that cannot work is not saved, because it would block every later deployment. */
function checkEdit(
  deps: DomainDeps,
  bound: BindingDocument,
  text: string,
  added: readonly NamedLink[],
): Outcome<unknown> {
  const edited = parseEdited(deps, bound, text);
  if (!edited.ok || added.length === 0) return edited;
  const [{ fleet }, { target, staging_of: staging }] = [deps.context.fleet.last, bound.binding];
  const faults = checkLinks(fleet, { binding: edited.value });
  if (faults.length > 0) return refusedFaults(faults);
  for (const [, { service, port, published_port: published }] of added) {
    const theirs = fleet.bindings.get(service)?.binding;
    const invalid = (reason: string, remedy: string) => refused(refusal('request-invalid', reason, { remedy }));
    if (staging !== undefined && theirs?.staging_of === undefined)
      return invalid(`${target} is a staging, and ${service} is production.`, `Link to a staging of ${service}.`);
    if (port !== undefined && published === undefined && (theirs?.route ?? theirs?.endpoint?.from_port) === undefined) {
      const remedy = `Publish "127.0.0.1:${port}:${port}" in its compose file, or give it a [route].`;
      return invalid(`${service} has no website, and does not publish port ${port}.`, remedy);
    }
    if (service !== target && needs(fleet.bindings, service, target)) {
      const remedy = `Remove the other link with idunn up ${service} --unlink NAME, or write one with wait = false.`;
      return refused(refusal('dependency-cycle', `${service} already needs ${target}.`, { remedy }));
    }
  }
  return edited;
}

/** Whether one service waits for another, directly or through further links. */
function needs(bindings: ReadonlyMap<string, BindingDocument>, from: string, to: string): boolean {
  const reached = new Set([from]);
  for (const target of reached) {
    const links = Object.values(bindings.get(target)?.binding.link ?? {});
    for (const { service, wait = true } of links) if (wait) reached.add(service);
  }
  return reached.has(to);
}

function describeLink(
  own: Binding,
  [name, { service, port, published_port: published }]: NamedLink,
  provider: Binding | undefined,
): string[] {
  const { target, workload } = own;
  const hasName = runtimeHas(workload, 'runs-images');
  const address = hasName ? `${name}:${port}` : `{dependency-host:${name}}:{dependency-port:${name}}, in a variable`;
  const end = published === undefined && provider?.route?.protocol === 'http' ? 'its website' : 'it';
  return [
    `${target} now starts after ${service}${port === undefined ? '' : `, and reaches ${end} at ${address}`}.`,
    ...(provider?.state === undefined
      ? []
      : [`A backup, a restore or an undo of ${target} leaves out the data of ${service}.`]),
  ];
}
