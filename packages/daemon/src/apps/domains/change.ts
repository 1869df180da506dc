import { dirname } from 'node:path';
import type { Requester } from '@idunn/authority';
import type { ChangeDomainsRequest, RouteChange, SetPasswordRequest } from '@idunn/client';
import { type BindingDocument, isClusterBinding, isStaticBinding, placesOfBinding, refusedCell } from '@idunn/config';
import { tomlOf, withSetting } from '@idunn/config/toml';
import { loginDigest, loginHash } from '@idunn/drivers';
import { freePort } from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { readDomain } from '../../access/page/domain-record.ts';
import { planAddressMoves, removedBindings } from '../removal/addresses.ts';
import { applyEdit, othersThan, parseEdited } from './apply.ts';
import { ensureAuthority } from './authority.ts';
import { callersOf, domainsIn, holderOf, requestedDomains, withDomains } from './edit.ts';
import { addressOf, withHostVariables } from './host-variables.ts';
import { type DomainDeps, dnsChecker, openPortNotes, readBound, readLive } from './list.ts';
import { twinOf } from './name.ts';
import { setOpenPort } from './open-port.ts';

const refuseUnsupported = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('route-feature-unsupported', reason, { remedy }));

/** Reads a binding, and refuses if its route cannot have the feature. */
async function readRouted(
  deps: DomainDeps,
  target: string,
  feature: 'password' | 'name-redirects' | null,
): Promise<Outcome<BindingDocument>> {
  await deps.context.fleet.read();
  const bound = await readBound(deps, target);
  if (!bound.ok) return bound;
  const { binding } = bound.value;
  // A route must be HTTP. Only a static site may lack one, because its first domain creates it. A password always needs
  // an existing route.
  if (binding.route ? binding.route.protocol !== 'http' : feature === 'password' || !isStaticBinding(binding)) {
    const remedy = `If it is a web app, give it a [route] with protocol = "http": idunn edit ${target}`;
    return refuseUnsupported(`Idunn routes no HTTP requests to ${target}.`, remedy);
  }
  const cell = feature && refusedCell(feature, placesOfBinding(binding));
  return cell
    ? refuseUnsupported(`This needs Idunn’s own router, which is not in front of ${target}.`, cell.wayOut)
    : bound;
}

const callersIn = (deps: DomainDeps, { binding }: BindingDocument): readonly string[] =>
  callersOf(
    binding,
    othersThan(deps, binding.target).map((other) => other.binding),
  );

function addressChangeNotes(
  deps: DomainDeps,
  before: BindingDocument,
  after: BindingDocument,
): { address: string[]; callers: string[] } {
  const [from, to] = [addressOf(before), addressOf(after)];
  const { target, route } = after.binding;
  if (from === to || from === '') return { address: [], callers: [] };
  const oldAddress = from.replace(/^\w+:\/\/(?:0\.0\.0\.0|\[::\]):(\d+).*/, 'port $1 of the server');
  const internalAddress = route?.internal ?? before.binding.route?.internal;
  const reach = to.includes('//127.') ? ', which is not public' : '';
  return {
    address: [`The address of ${target} changes from ${oldAddress} to ${to}${reach}.`],
    callers: callersIn(deps, after).map((caller) =>
      internalAddress
        ? `${caller} still reaches it at ${internalAddress.host}:${internalAddress.port}.`
        : `${caller} has a link to the old address. Run idunn up ${caller} next.`,
    ),
  };
}

export async function changeDomains(
  deps: DomainDeps,
  target: string,
  request: ChangeDomainsRequest,
  by: Requester,
): Promise<Outcome<RouteChange>> {
  const read = await readRouted(deps, target, request.redirect === true ? 'name-redirects' : null);
  if (!read.ok) return read;
  const [bound, { binding, document }] = [read.value, read.value];
  const { openPort, deploys = true, add = [], remove = [] } = request;
  if (openPort !== undefined) {
    if (add.length + remove.length === 0) return setOpenPort(deps, bound, { openPort, deploys }, by);
    return refused(refusal('request-invalid', 'One request changes either the domains or the port.'));
  }

  const wanted = requestedDomains(binding, (await readLive(deps, target)).plan?.route?.names ?? [], request);
  if (!wanted.ok) return wanted;
  const [before, { domains, added }] = [domainsIn(binding), wanted.value];

  const { fleet, store } = deps.context;
  const dashboardNames = [(await readDomain(store))?.name, URL.parse(fleet.last.fleet.page?.origin ?? '')?.hostname];
  const leftBehind = await removedBindings(deps.context, target);
  const others = othersThan(deps, target).flatMap((other) => (leftBehind.includes(other) ? [] : other.binding));
  for (const name of added.filter((domain) => !before.has(domain))) {
    const holder = dashboardNames.includes(name) ? 'the dashboard' : holderOf(name, binding, others);
    if (holder !== undefined) return refused(refusal('domain-taken', `${name} belongs to ${holder}.`));
  }
  if (domains.size === 0 && isClusterBinding(binding) && binding.route?.prefixes !== undefined) {
    return refuseUnsupported(
      `The ingress would serve ${target} under every name.`,
      `Take prefixes out first, with idunn edit ${target}.`,
    );
  }

  const localPort = domains.size === 0 ? await freePort(dirname(document.file)) : 0;
  const text = withDomains(bound, domains, others, localPort);
  const moves = await planAddressMoves(deps.context, document.file, text);
  const edited = parseEdited(deps, bound, text, moves);
  if (!edited.ok) return edited;
  const hasAcme = edited.value.binding.route?.tls?.acme === true;
  if (added.length > 0 && hasAcme && !isClusterBinding(binding)) {
    const authority = await ensureAuthority(fleet, request.agreeToTerms === true);
    if (!authority.ok) return authority;
  }

  const changed = [...domains].filter(([name, to]) => before.get(name) !== to);
  const removed = [...before.keys()].filter((name) => !domains.has(name));
  const history = [
    ...changed.map(([name, to]) => ({ kind: 'domain.added', body: { name, ...(to !== null && { redirectsTo: to }) } })),
    ...removed.map((name) => ({ kind: 'domain.removed', body: { name } })),
  ];

  const variables = withHostVariables(bound, edited.value);
  const additions = changed.map(([name, to]) => `Added ${name}${to === null ? '' : `, which redirects to ${to}`}.`);
  const { address, callers } = addressChangeNotes(deps, bound, edited.value);
  const notes = [
    ...additions,
    ...removed.map((name) => `Removed ${name}.`),
    ...address,
    ...moves.map(({ note }) => note),
    ...callers,
    ...openPortNotes(edited.value.binding.route),
    ...variables.notes,
    ...added
      .filter((name) => /^www\.|^[^.]+\.[^.]+$/.test(name) && !domains.has(twinOf(name)))
      .map((name) => `To redirect ${twinOf(name)} to it too: idunn domain add ${target} ${name} --redirect`),
    ...(hasAcme ? [] : added.map((name) => `Idunn orders no certificate for ${target}. Yours must cover ${name}.`)),
  ];

  const { check } = await dnsChecker(deps, edited.value.binding);
  const dns = await Promise.all(added.map((name) => check(name)));
  const applied = await applyEdit(deps, bound, { text: variables.text, history, deploys, by, moves });
  if (!applied.ok) return applied;
  const addressNotes = [...additions, ...address];
  return ok({ schema: 'idunn.route-change/v1', target, notes, addressNotes, dns, deployment: applied.value });
}

export async function setPassword(
  deps: DomainDeps,
  target: string,
  { login, deploys = true }: SetPasswordRequest,
  by: Requester,
): Promise<Outcome<RouteChange>> {
  const bound = await readRouted(deps, target, login && 'password');
  if (!bound.ok) return bound;
  const {
    binding: { route },
    document,
  } = bound.value;

  const salt = deps.context.machine.ids.fresh('salt').slice('salt-'.length);
  const hash = login && (await loginHash(loginDigest(`${login.user}:${login.password}`), salt));
  const text = withSetting(document.text, 'route', 'password', login && tomlOf({ user: login.user, hash }));
  const entry = login ? { kind: 'password.set', body: { user: login.user } } : { kind: 'password.removed', body: {} };
  const notes = login
    ? [
        `Saved the password of ${target}. The user name is ${login.user}.`,
        ...(route?.tls ? [] : ['Without HTTPS, browsers send it unencrypted.']),
        ...callersIn(deps, bound.value).map(
          (caller) => `${caller} has a link to ${target}, and needs the password too.`,
        ),
      ]
    : [route?.password ? `Removed the password of ${target}.` : `No password is saved for ${target}.`];

  const applied = await applyEdit(deps, bound.value, {
    text,
    history: text === document.text ? [] : [entry],
    deploys,
    by,
  });
  if (!applied.ok) return applied;
  return ok({ schema: 'idunn.route-change/v1', target, notes, dns: [], deployment: applied.value });
}
