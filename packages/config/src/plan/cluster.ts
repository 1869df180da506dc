import { SERVER_STORE_KINDS } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import { cellFaults, refusedCell } from '../combinations/cells.ts';
import { FEATURES, type Feature } from '../combinations/features.ts';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { isNot, type Unsupported, unsupportedFaults } from '../document/features.ts';
import { type ClusterSettings, hasCertificateIssuer } from '../fleet/clusters.ts';
import { routeName } from '../fleet/fleet.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import { IN_BINDING, IN_RECIPE, IN_ROUTE, is } from './other-machine.ts';

/** Where a file asks for a row of the table of combinations. */
type Use = readonly [row: Feature, use: Omit<Unsupported, 'feature'>];

const OF_BINDING: readonly Use[] = [
  ...IN_BINDING,
  ...IN_ROUTE,
  ['certificate-files', { at: ['route', 'tls', 'certificate'] }],
  ['proxy-protocol', { at: ['route', 'proxy_protocol'], when: is(true) }],
  ['password', { at: ['route', 'password'] }],
  ['password', { at: ['route', 'allow'] }],
  ['login', { at: ['route', 'login'] }],
  ['name-redirects', { at: ['route', 'name_redirects'] }],
  ['body-limit', { at: ['route', 'limits', 'body_bytes'] }],
  ['route-options', { at: ['route', 'internal'] }],
  ['route-options', { at: ['route', 'limits', 'first_byte_ms'] }],
  ['route-options', { at: ['route', 'limits', 'connections'] }],
  ['route-options', { at: ['route', 'sticky'], when: isNot(false) }],
  ['route-options', { at: ['route', 'strip_prefix'], when: is(true) }],
  ['mounts', { at: ['workload', 'mount', 0] }],
  ['mounts', { at: ['workload', 'devices', 0] }],
  ['mounts', { at: ['workload', 'network'], when: isNot('host', 'bridge') }],
  ['failed-after', { at: ['continuity', 'failed_after_ms'] }],
  ['backoff', { at: ['continuity', 'immediate_restarts'] }],
  ['backoff', { at: ['continuity', 'backoff_ms'] }],
  ['backoff', { at: ['continuity', 'max_backoff_ms'] }],
  ['processes', { at: ['limits', 'processes'] }],
  ['open-files', { at: ['limits', 'open_files'] }],
];

const OF_RECIPE: readonly Use[] = [
  ...IN_RECIPE,
  ['file-store', { at: ['state', 'store', '*', 'kind'], when: isNot(...SERVER_STORE_KINDS) }],
  ['embedded', { at: ['health', 'kind'], when: is('idunn') }],
  ['socket', { at: ['service', 'socket'], when: is(true) }],
  ['error-pages', { at: ['service', 'error_pages'] }],
];

const refusedUses = (document: Document, uses: readonly Use[], node: string): ConfigFault[] =>
  uses.flatMap(([row, use]): ConfigFault[] => {
    const cell = refusedCell(row, ['cluster']);
    if (cell === null) return [];
    const message = `${node} is a cluster, where Idunn does not support ${FEATURES[row]}`;
    const found = unsupportedFaults(document, [{ ...use, feature: row }]);
    return found.map((fault) => ({ ...fault, code: 'not-in-cluster', message, remedy: cell.wayOut }));
  });

/** What a binding asks for and a cluster cannot do. None of it needs the source (F1). */
export function checkBindingForCluster(bound: BindingDocument): readonly ConfigFault[] {
  const { binding, document } = bound;
  const faults = refusedUses(document, OF_BINDING, binding.node);
  if (!/^\d/.test(routeName(bound) ?? '')) return faults;
  const fault = faultAt(document, ['route'], 'not-in-cluster', 'the name of a Service must begin with a letter');
  return [...faults, { ...fault, remedy: 'Set name in [route] of the binding.' }];
}

/** In a cluster, cert-manager orders the certificates of `acme = true`. Without it, the route would lose its TLS. */
export function checkIssuer(cluster: ClusterSettings, document: Document, node: string): ConfigFault[] {
  if (hasCertificateIssuer(cluster)) return [];
  const message = `route.tls.acme: [cluster.${node}] in fleet.toml names no certificate issuer`;
  const remedy =
    `Add ingress_annotations = { "cert-manager.io/cluster-issuer" = "ISSUER" } to [cluster.${node}]. ` +
    'If the ingress gets certificates without cert-manager, take [route.tls] and route.redirect out of the binding.';
  return [{ ...faultAt(document, ['route', 'tls', 'acme'], 'acme-not-configured', message), remedy }];
}

export function checkRecipeForCluster({ recipe, document }: RecipeDocument, node: string): readonly ConfigFault[] {
  const noImage = recipe.service?.image === undefined ? refusedCell('no-image', ['cluster']) : null;
  const message = `${node} is a cluster, which runs only images, and the recipe has none`;
  return [
    ...cellFaults(noImage, document, ['service'], 'not-in-cluster', message),
    ...refusedUses(document, OF_RECIPE, node),
  ];
}
