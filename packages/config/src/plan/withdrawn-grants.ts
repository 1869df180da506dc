import { isDeepStrictEqual as isEqual } from 'node:util';
import { SERVERS } from '@idunn/kernel';
import { generatorOf } from '../binding/generated.ts';
import type { BindingDocument } from '../binding/parse.ts';
import { admitsPrebuilt } from '../binding/prebuilt.ts';
import type { Binding } from '../binding/schema.ts';
import { isStaticBinding } from '../binding/static.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Path } from '../document/path.ts';
import { type Fleet, fleetOn } from '../fleet/fleet.ts';
import type { SecretGrant } from '../model/plan.ts';
import { type Plan, programsOf } from '../model/plan.ts';
import { type AnyPlan, isStaticPlan, type StaticPlan } from '../model/site.ts';
import { withdrawnFrom } from '../project/outline.ts';
import { relationGrantPath } from '../project/relations.ts';
import { containerGrantsOf, serverStoreOf, traitsOf } from '../traits.ts';
import { checkComponent } from './component.ts';
import { stillGrantsCredential, stillGrantsDependency } from './graph.ts';
import type { HostFacts } from './host-facts.ts';
import { checkIdentity, compileIdentity } from './identity.ts';
import { capabilityGrantsOf } from './linux-capabilities.ts';
import { podContractOf } from './managers/kubernetes.ts';
import { stillGrantsManager } from './managers/managers.ts';
import { compileRoute } from './route.ts';
import { registryLogin, sourceOf, stillGrantsSecret } from './secrets.ts';
import { sitePlaces } from './site-places.ts';

/** A field of the binding, whether it still grants what the release uses, and a description of that use. */
type Grant = readonly [path: Path, holds: boolean, used: string];

/**
 * Reports what a sealed plan uses but the current binding no longer grants (I11). Values are not grants: an old
 * environment value, deadline or hold time is restored with its plan. Grants that only the build used are not checked.
 */
export function withdrawnGrants(
  plan: AnyPlan,
  fleet: Fleet,
  bound: BindingDocument,
  host: HostFacts,
): readonly ConfigFault[] {
  const identityFaults = checkIdentity(fleetOn(fleet, bound.binding.node), bound, host);
  if (identityFaults.length > 0) return identityFaults;

  const { binding, document } = bound;
  const grants = [
    ...(isStaticPlan(plan)
      ? siteGrants(plan, fleet, binding)
      : [
          ...launchGrants(plan, fleet, binding, host),
          ...graphGrants(plan, fleet, binding),
          ...placeGrants(plan, fleet, binding),
          ...serverGrants(plan, binding),
          ...projectGrants(plan, binding),
          sharingGrant(plan, binding),
          ...processControls(plan, binding),
        ]),
    regionGrant(plan, binding),
    ...routeGrants(plan, bound),
    ...controls(plan, binding),
  ];

  const withdrawn = grants.flatMap(([path, isGranted, used]) =>
    isGranted ? [] : faultAt(document, path, 'grant-withdrawn', `${path.join('.')}: the release ${used}`),
  );
  return isStaticPlan(plan) ? withdrawn : [...withdrawn, ...checkComponent(plan, bound, 'grant-withdrawn')];
}

function launchGrants(plan: Plan, fleet: Fleet, binding: Binding, host: HostFacts): readonly Grant[] {
  const { launch, capabilities } = plan;
  const interpreters = Object.values(binding.interpreter);
  const { program: main } = launch;
  const compiler = main.kind === 'interpreter' && main.origin === 'host' ? main.path : undefined;
  const mayCompile = interpreters.some((interpreter) => interpreter.compile === true && interpreter.path === compiler);
  const limit = (
    name: 'memory_bytes' | 'processes' | 'open_files' | 'cpu_millis',
    plannedLimit: number | null,
  ): Grant => [
    ['limits', name],
    (plannedLimit ?? Infinity) <= (binding.limits[name] ?? Infinity),
    plannedLimit === null ? 'has no such limit' : `has ${plannedLimit}`,
  ];
  const isGiven = (name: string) => Object.hasOwn(binding.environment, name) || (name === 'PATH' && 'tools' in plan);
  const users = launch.identity?.users.map(({ name, uid }) => `${name} (${uid})`).join(' and ') ?? 'the daemon’s user';

  return [
    ...programsOf(launch).flatMap((program): Grant[] => {
      if (program.kind === 'image' && typeof program.image === 'string' && typeof program.login === 'object')
        return [[['registry'], isEqual(program.login, registryLogin(binding, program.image)), 'has another login']];
      if (program.kind !== 'interpreter') return [];
      return program.origin === 'host'
        ? [[['interpreter'], interpreters.some(({ path }) => path === program.path), `runs under ${program.path}`]]
        : [[['interpreter'], interpreters.some(({ origin }) => origin === 'input'), 'brings its own interpreter']];
    }),
    [['interpreter'], launch.compiled === undefined || mayCompile, 'runs compiled files, which need compile = true'],
    ...Object.keys(launch.environment).map((name): Grant => [['environment'], isGiven(name), `needs ${name}`]),
    ...launch.secrets.map(
      (secret): Grant => [
        ['secret', secret.name],
        stillGrantsSecret(binding, secret) || stillGrantsCredential(fleet, binding, plan, secret),
        `reads it from ${secretSourceText(secret)}`,
      ],
    ),
    [['rehearsal', 'network'], binding.rehearsal.network === true || !plan.rehearsal?.network, 'is rehearsed with it'],
    ...capabilities.map(
      ({ name }): Grant => [
        relationGrantPath(binding, 'capabilities'),
        binding.capabilities.includes(name),
        `offers ${name}`,
      ],
    ),
    [
      ['workload', 'driver'],
      stillGrantsManager(launch.manager, binding),
      `runs under the driver "${launch.manager?.driver ?? 'process'}", with the settings of its time`,
    ],
    [['workload', 'user'], isEqual(launch.identity ?? null, compileIdentity(binding, host)), `runs as ${users}`],
    ...capabilityGrantsOf(launch).map(
      (grant): Grant => [['workload', 'grants'], binding.workload.grants?.includes(grant) === true, `has ${grant}`],
    ),
    [['preview_of'], binding.preview_of === undefined || launch.isolated !== undefined, 'is not isolated'],
    [
      ['workload', 'workers'],
      binding.workload.workers !== false || !(launch.companions ?? launch.jobs),
      'has workers or jobs',
    ],
    [['workload', 'single_process'], binding.workload.single_process || !launch.singleProcess, 'counts as one process'],
    limit('memory_bytes', launch.limits.memoryBytes),
    limit('processes', launch.limits.processes),
    limit('open_files', launch.limits.openFiles),
    limit('cpu_millis', launch.limits.cpuMillis ?? null),
  ];
}

const graphGrants = ({ graph }: Plan, fleet: Fleet, binding: Binding): readonly Grant[] => [
  ...(graph?.dependencies ?? []).map(
    (dependency): Grant => [
      dependency.link ? ['link'] : relationGrantPath(binding, 'uses'),
      stillGrantsDependency(fleet, binding, dependency),
      `needs ${dependency.capability} where it was then`,
    ],
  ),
  ...(graph?.conflicts ?? []).map(
    (name): Grant => [
      relationGrantPath(binding, 'peers'),
      binding.peers?.includes(name) === true,
      `conflicts with ${name}`,
    ],
  ),
];

const secretSourceText = (secret: SecretGrant): string =>
  'file' in secret ? secret.file : 'command' in secret ? secret.command.join(' ') : 'the stored secrets';

function projectGrants({ launch }: Plan, binding: Binding): readonly Grant[] {
  const withdrawn = withdrawnFrom(containerGrantsOf(launch), binding);
  return [[['compose', 'grants'], withdrawn.length === 0, `needs ${withdrawn.join(', ')}`]];
}

const sharingGrant = ({ state }: Plan, binding: Binding): Grant => [
  ['state', 'shared_writers'],
  !traitsOf(state).permitsSharedWriters || binding.state?.shared_writers === true,
  'may write to its files beside another build',
];

function serverGrants({ state }: Plan, binding: Binding): readonly Grant[] {
  const [used, bound] = [serverStoreOf(state), serverStoreOf(binding.state)];
  if (used === undefined)
    return bound ? [[['state', bound.kind], false, `has no ${SERVERS[bound.kind].title} store`]] : [];
  const mayOverlap = binding.state?.overlap === true || state?.sharedWriters !== undefined;
  const isSame = bound?.kind === used.kind && isEqual(sourceOf(binding, bound.secret), used.secret);
  return [
    [['state', used.kind], isSame, `reaches its server with the secret ${used.secret.name}`],
    [['state', 'overlap'], mayOverlap || !used.overlap, 'may write beside another build'],
  ];
}

function placeGrants({ machine, state, launch }: Plan, { ports, clusters }: Fleet, binding: Binding): readonly Grant[] {
  const bound =
    binding.state === undefined ? null : [binding.state.root, binding.state.id ?? binding.target, binding.state.group];
  const used = state === null ? null : [state.root, state.stateId, state.group];
  const { from_port: from = ports.from, to_port: to = ports.to } = binding.endpoint ?? {};
  const [{ endpoint }, pods] = [launch, podContractOf(launch)];
  const isEndpointGranted =
    endpoint === null ||
    pods !== null ||
    (binding.endpoint?.host === endpoint.host && from <= endpoint.fromPort && endpoint.toPort <= to);
  return [
    [['node'], binding.node === machine, `runs on ${machine}`],
    [['node'], pods?.namespace === clusters?.get(machine)?.namespace, `runs in the namespace ${pods?.namespace}`],
    [
      ['state'],
      isEqual(used, bound),
      state === null ? 'has no state' : `keeps the state ${state.stateId} in ${state.root}`,
    ],
    [
      ['endpoint'],
      isEndpointGranted,
      `listens at ${endpoint?.host} on a port from ${endpoint?.fromPort} to ${endpoint?.toPort}`,
    ],
  ];
}

function siteGrants({ machine, site }: StaticPlan, fleet: Fleet, binding: Binding): readonly Grant[] {
  if (!isStaticBinding(binding)) return [[['workload', 'driver'], false, 'is a static release']];
  const { releaseRoot, currentLink } = sitePlaces(fleet, binding);
  const { carry } = site;
  return [
    [['node'], binding.node === machine, `is served on ${machine}`],
    [['workload', 'release_root'], releaseRoot === site.releaseRoot, `lies in ${site.releaseRoot}`],
    [['workload', 'current_link'], currentLink === site.currentLink, `is linked at ${site.currentLink}`],
    [
      ['workload', 'carry'],
      carry === null || carry.source === binding.workload.carry?.source,
      `carries ${carry?.source}`,
    ],
  ];
}

function routeGrants({ route: used }: AnyPlan, bound: BindingDocument): readonly Grant[] {
  const route = compileRoute(bound, undefined);
  if (used === null || route === null) {
    return [[['route'], used === route, used === null ? 'has no route' : 'has a route']];
  }
  const { name, listen, protocol, names, tls, redirect, trustedProxies } = used;
  const hasNames = names.length === 0 ? route.names.length === 0 : names.every((one) => route.names.includes(one));
  const hasPrefixes = used.prefixes?.every((one) => route.prefixes?.includes(one)) ?? route.prefixes === undefined;
  const certificatesText =
    tls?.acme === true ? 'certificates by ACME' : tls?.certificates.map(({ certificate }) => certificate).join(', ');
  const hasTls =
    tls === null
      ? route.tls === null
      : tls.acme === route.tls?.acme &&
        tls.certificates.every((pair) => route.tls?.certificates.some((one) => isEqual(one, pair)));

  return [
    [['route', 'name'], name === route.name, `calls its route ${name}`],
    [['route', 'listen'], isEqual(listen, route.listen), `listens on ${listen.host}:${listen.port}`],
    [['route', 'driver'], isEqual(used.proxy, route.proxy), `is carried by ${used.proxy?.driver ?? 'the router'}`],
    [['route', 'firewall'], used.firewall !== true || route.firewall === true, 'is let through the firewall'],
    [['route', 'protocol'], protocol === route.protocol, `is routed as ${protocol}`],
    [
      ['route', 'allow'],
      route.allow === undefined || isEqual(used.allow, route.allow),
      `admits ${used.allow?.join(', ') ?? 'every address'}`,
    ],
    [['route', 'names'], hasNames, `answers for ${names.join(', ') || 'every name'}`],
    [['route', 'prefixes'], hasPrefixes, `answers under ${used.prefixes?.join(', ') ?? 'every path'}`],
    [
      ['route', 'tls'],
      hasTls,
      certificatesText === undefined ? 'is served without TLS' : `is served with ${certificatesText}`,
    ],
    [
      ['route', 'redirect'],
      redirect === null || isEqual(redirect, route.redirect),
      `redirects from port ${redirect?.port}`,
    ],
    [
      ['route', 'trusted_proxies'],
      isEqual(trustedProxies, route.trustedProxies),
      `trusts ${trustedProxies?.join(', ') ?? 'loopback'}`,
    ],
  ];
}

/** An old plan must not bypass a control that was added to the binding later. */
function controls({ source, steward, prebuilt, package: packaged }: AnyPlan, binding: Binding): readonly Grant[] {
  const { selection, authorizers } = binding.source;
  const signer = source.authorization?.publicKey;
  const isSameKind = (source.files === undefined) === (generatorOf(binding.source) === undefined);
  return [
    [
      ['source', 'authorizers'],
      selection !== 'signed-authorization' || (signer !== undefined && authorizers.includes(signer)),
      'was not authorized by any of these keys',
    ],
    [['source'], isSameKind && packaged?.repository === binding.source.package, `comes from ${source.origin}`],
    ...(prebuilt?.artifacts ?? []).map(
      ({ id, url }): Grant => [
        ['prebuilt'],
        admitsPrebuilt(binding.prebuilt, url),
        `has ${id} from ${url ?? 'an upload'}`,
      ],
    ),
    [
      ['steward'],
      binding.steward === undefined || isEqual(steward, { ...binding.steward }),
      'would not obey this steward’s freeze',
    ],
  ];
}

function processControls({ rollout }: Plan, binding: Binding): readonly Grant[] {
  return [
    [['workload', 'driver'], !isStaticBinding(binding), 'is a service'],
    [
      ['rollout', 'strategy'],
      binding.rollout.strategy !== 'stop-then-start' || rollout.strategy === 'stop-then-start',
      'would start beside the running process',
    ],
  ];
}

const regionGrant = ({ region }: AnyPlan, binding: Binding): Grant => [
  ['region'],
  (region === undefined) === (binding.region === undefined),
  region === undefined ? 'would run without a claim' : 'is a service of the region',
];
