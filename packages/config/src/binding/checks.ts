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
import { checkRoute } from './check-route.ts';
import { checkStaging } from './check-staging.ts';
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
    ...checkStaging(document),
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
    ...idle.map((field) => not(field, 'it is for scheduled backups, and there are none')),
    ...(isInside ? [not('backup_root', 'it lies in the data directory, and would be lost with it')] : []),
  ];
}
