// Checks the rules between the fields of one binding, which its schema cannot express.

import { cellFaults, refusedCell } from '../combinations/cells.ts';
import { placesOfBinding } from '../combinations/places.ts';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { PULL_REF } from '../document/fields.ts';
import type { Sections } from '../document/sections.ts';
import { OWN_NODE } from '../model/graph.ts';
import { checkProxy } from '../proxies/check.ts';
import { serverStoreOf } from '../traits.ts';
import { checkAccess, checkOrigin } from './access.ts';
import { checkInterpreters, checkRunners } from './build-checks.ts';
import { checkGraph } from './check-graph.ts';
import { checkPreviews } from './check-previews.ts';
import { checkFirewall } from './firewall.ts';
import { checkGenerated, generatorOf } from './generated.ts';
import { checkPackage } from './package.ts';
import type { BindingShape } from './schema.ts';
import { checkSecretTables } from './secrets.ts';
import { checkServer } from './server.ts';
import { checkStaticBinding, isStaticBinding } from './static.ts';
import { checkWorkloadGrants } from './workload-grants.ts';

function checkImagePlace(document: Document, binding: Sections<BindingShape>): readonly ConfigFault[] {
  const { source, workload = { driver: 'container' }, replicas = 1 } = binding;
  const places = source?.image === undefined ? [] : placesOfBinding({ ...binding, workload, replicas });
  const message = 'source.image: a ready-made image needs the built-in router';
  return cellFaults(
    refusedCell('image-source', places),
    document,
    ['source', 'image'],
    'feature-not-yet-supported',
    message,
  );
}

/** Idunn enrols each service's signer itself, so no file of anchors is read. */
function checkAnchors(document: Document): readonly ConfigFault[] {
  if (!Object.hasOwn(document.value, 'trust')) return [];
  const message = 'trust: Idunn keeps the trust anchors of each service itself, and reads no file of them';
  const remedy =
    'Take [trust] out. idunn key list shows a service’s signing key, idunn key rotate replaces it, and ' +
    'signer.public_key pins it. To say who may release a build, use source.authorizers, or [trust] of a policy.';
  return [{ ...faultAt(document, ['trust'], 'invalid-value', message), remedy }];
}

/** Checks the constraints between a binding's fields. Fields that are themselves invalid are skipped. */
export function checkBinding(document: Document, binding: Sections<BindingShape>): readonly ConfigFault[] {
  const generator = generatorOf(document.value['source']);
  return [
    ...checkAnchors(document),
    ...(generator ? checkGenerated(document, generator) : [...checkOrigin(document), ...checkPackage(document)]),
    ...checkAccess(document, binding.source),
    ...checkSelection(document, binding),
    ...checkRunners(document, binding),
    ...checkWorkloadGrants(document, binding),
    ...checkStaticBinding(document, binding),
    ...checkInterpreters(document, binding),
    ...checkServer(document, binding),
    ...checkImagePlace(document, binding),
    ...checkSecretTables(document, binding.secret),
    ...checkGraph(document, binding),
    ...checkEndpoint(document, binding),
    ...checkRoute(document, binding),
    ...checkProxy(document, binding),
    ...checkFirewall(document, binding),
    ...checkRollout(document, binding),
    ...checkBackups(document, binding),
    ...checkPreviews(document, binding),
  ];
}

function checkSelection(document: Document, { source }: Sections<BindingShape>): ConfigFault[] {
  if (source === undefined) return [];
  const faults: ConfigFault[] = [];
  const pinned = source.selection === 'pinned-object';
  if (pinned && source.commit === undefined) {
    const message = 'source.commit is missing: selection is "pinned-object"';
    faults.push(
      faultAt(document, ['source', 'commit'], 'missing-field', message, document.place(['source', 'selection'])),
    );
  }
  if (!pinned && PULL_REF.test(source.ref)) {
    const message = 'source.ref: a pull request may come from a fork, so it needs selection = "pinned-object"';
    faults.push(faultAt(document, ['source', 'ref'], 'invalid-value', message));
  }
  if (!pinned && source.commit !== undefined) {
    const message = 'source.commit: only selection "pinned-object" has a commit';
    faults.push(
      faultAt(document, ['source', 'commit'], 'invalid-value', message, document.place(['source', 'selection'])),
    );
  }
  const signed = source.selection === 'signed-authorization';
  if (signed !== source.authorizers.length > 0) {
    const [code, message] = signed
      ? (['missing-field', 'source.authorizers is missing: selection is "signed-authorization"'] as const)
      : (['invalid-value', 'source.authorizers: only selection "signed-authorization" has authorizers'] as const);
    faults.push(faultAt(document, ['source', 'authorizers'], code, message, document.place(['source', 'selection'])));
  }
  if (source.commit !== undefined && ![0, source.commit.length].includes(source.minimum_revision.length)) {
    const message = 'source.commit: it is in another object format than minimum_revision';
    faults.push(
      faultAt(document, ['source', 'commit'], 'invalid-value', message, document.place(['source', 'minimum_revision'])),
    );
  }
  return faults;
}

/** Planned downtime must be the operator's explicit choice, with a reason. */
function checkRollout(document: Document, { rollout }: Sections<BindingShape>): ConfigFault[] {
  if (rollout === undefined) return [];
  const stops = rollout.strategy === 'stop-then-start';
  if (stops === (rollout.reason !== undefined)) return [];
  const message = stops
    ? 'rollout.reason is missing: stop-then-start is for services that cannot overlap, and says why'
    : 'rollout.reason: only strategy "stop-then-start" has a reason';
  const code = stops ? 'missing-field' : 'invalid-value';
  return [faultAt(document, ['rollout', 'reason'], code, message, document.place(['rollout', 'strategy']))];
}

function checkRoute(document: Document, { route }: Sections<BindingShape>): ConfigFault[] {
  if (route === undefined) return [];
  const not = (field: string, message: string, related: string): ConfigFault =>
    faultAt(
      document,
      ['route', ...field.split('.')],
      'invalid-value',
      `route.${field}: ${message}`,
      document.place(['route', related]),
    );
  const faults = checkTls(document, route);
  const streams = route.protocol === 'tcp';
  if (streams && route.names.length > 0 && route.tls === undefined) {
    faults.push(not('names', 'a TCP stream carries a name only with TLS, and there is no [route.tls]', 'protocol'));
  }
  if (streams && route.redirect !== undefined) {
    faults.push(not('redirect', 'only http is redirected', 'protocol'));
  }
  const forRequests = {
    'limits.body_bytes': route.limits?.body_bytes,
    'limits.first_byte_ms': route.limits?.first_byte_ms,
    trusted_proxies: route.trusted_proxies?.[0],
    prefixes: route.prefixes,
    internal: route.internal,
    password: route.password,
    name_redirects: route.name_redirects,
    'tls.http2': route.tls?.http2,
  };
  for (const [field, value] of Object.entries(forRequests)) {
    if (streams && value !== undefined) faults.push(not(field, 'it is for http; a stream has no requests', 'protocol'));
  }
  if (streams && typeof route.sticky === 'string') {
    faults.push(not('sticky', 'a stream has no cookies; sticky = true goes by the address', 'protocol'));
  }
  if (!streams && route.redirect !== undefined && route.tls === undefined) {
    faults.push(not('redirect', 'it leads to https, and there is no [route.tls]', 'listen'));
  }
  for (const [from, to] of Object.entries(route.name_redirects ?? {})) {
    const areNames = [from, to].every((name) => route.names.includes(name) && !name.startsWith('*'));
    if (areNames && route.name_redirects?.[to] === undefined) continue;
    faults.push(not('name_redirects', `route.names must list ${from} and ${to}, which must not redirect`, 'names'));
  }
  if (route.strip_prefix === true && route.prefixes === undefined) {
    faults.push(not('strip_prefix', 'there are no route.prefixes to strip', 'listen'));
  }
  if (!streams && route.proxy_protocol) {
    faults.push(not('proxy_protocol', 'it is for streams; a request names its client in X-Forwarded-For', 'protocol'));
  }
  if (route.internal && [route.listen.port, route.redirect?.port].includes(route.internal.port)) {
    faults.push(not('internal', 'it needs a port of its own', 'listen'));
  }
  if (route.redirect?.port === route.listen.port && route.redirect.host === route.listen.host) {
    faults.push(not('redirect', 'it is the address of the route itself', 'listen'));
  }
  return faults;
}

/** Certificates come from files or from ACME. ACME can validate only an exact host name of an HTTP route. */
function checkTls(
  document: Document,
  { tls, names, protocol }: NonNullable<Sections<BindingShape>['route']>,
): ConfigFault[] {
  if (tls === undefined) return [];
  const at = (field: string): string[] => ['route', 'tls', field];
  if (tls.acme !== true) {
    const missing = (['certificate', 'key'] as const).filter((field) => tls[field] === undefined);
    return missing.map((field) =>
      faultAt(
        document,
        at(field),
        'missing-field',
        `route.tls.${field} is missing: name both files, or set acme = true`,
      ),
    );
  }
  const faults: ConfigFault[] = [];
  const not = (path: readonly (string | number)[], message: string): void =>
    void faults.push(faultAt(document, path, 'invalid-value', message, document.place(at('acme'))));
  for (const [field, value] of Object.entries({ certificate: tls.certificate, key: tls.key, more: tls.more[0] })) {
    if (value !== undefined) not(at(field), `route.tls.${field}: with acme = true Idunn keeps the certificates`);
  }
  if (protocol === 'tcp')
    not(['route', 'protocol'], 'route.protocol: only an http route answers the challenges of ACME');
  if (names.length === 0) not(['route', 'names'], 'route.names: ACME needs the host names to order certificates for');
  names.forEach((name, index) => {
    const path = ['route', 'names', index];
    if (name.startsWith('*.')) {
      not(path, `route.names: ${name} is a wildcard; with acme = true list each name, or use certificate files`);
    } else if (/(?:^|\.)\d+$/.test(name))
      not(path, `route.names: ${name} is an address, and ACME is asked only for host names`);
  });
  return faults;
}

function checkEndpoint(document: Document, binding: Sections<BindingShape>): ConfigFault[] {
  if (isStaticBinding(binding)) return [];
  const { endpoint, route, rollout } = binding;
  const faults: ConfigFault[] = [];
  const { from_port: from, to_port: to } = endpoint ?? {};
  if (binding.node === OWN_NODE && endpoint !== undefined && endpoint.host !== '127.0.0.1') {
    const message = 'endpoint.host: on the daemon’s machine it is 127.0.0.1, and a [route] takes the traffic';
    faults.push(faultAt(document, ['endpoint', 'host'], 'invalid-value', message));
  }
  if ((from === undefined) !== (to === undefined)) {
    faults.push(faultAt(document, ['endpoint'], 'missing-field', 'endpoint: from_port and to_port go together'));
  }
  if (from !== undefined && to !== undefined) {
    // The incumbent and its candidate each need a port at the same time, unless one is stopped before the other starts.
    const alone = rollout?.strategy === 'stop-then-start';
    if (alone ? to < from : to <= from) {
      const message = alone
        ? 'endpoint.to_port: it is below from_port'
        : 'endpoint.to_port: the range needs at least two ports, from_port below to_port';
      faults.push(
        faultAt(document, ['endpoint', 'to_port'], 'invalid-value', message, document.place(['endpoint', 'from_port'])),
      );
    }
    if (route !== undefined && route.listen.port >= from && route.listen.port <= to) {
      const message = 'route.listen.port: it is inside the private endpoint range';
      faults.push(
        faultAt(
          document,
          ['route', 'listen', 'port'],
          'invalid-value',
          message,
          document.place(['endpoint', 'from_port']),
        ),
      );
    }
  }
  if ('route' in document.value && !('endpoint' in document.value || 'compose' in document.value)) {
    faults.push(
      faultAt(
        document,
        ['endpoint'],
        'missing-field',
        '[endpoint] is missing: a route needs one behind it',
        document.place(['route']),
      ),
    );
  }
  return faults;
}

function checkBackups(document: Document, { state }: Sections<BindingShape>): ConfigFault[] {
  if (state === undefined) return [];
  const not = (field: string, message: string): ConfigFault =>
    faultAt(document, ['state', field], 'invalid-value', `state.${field}: ${message}`);
  const deploys =
    'compose' in document.value ||
    state.backup_on_deploy === true ||
    state.transition === 'migrate' ||
    serverStoreOf(state) !== undefined;
  const idle = (['backup_time_zone', 'backup_keep'] as const).filter(
    (field) =>
      state[field] !== undefined && state.backup_schedule === undefined && !(field === 'backup_keep' && deploys),
  );
  const isInside = `${state.backup_root}/`.startsWith(`${state.root}/`);
  return [
    ...idle.map((field) => not(field, 'it is for scheduled backups, and there is no backup_schedule')),
    ...(isInside ? [not('backup_root', 'it lies in the data directory, and would be lost with it')] : []),
  ];
}
