// Extracts from a Compose model the facts that go into a plan. Pure.

import type { ProjectContract, ProjectFiles, ProjectOutline, PublishedPort } from '@idunn/config';
import { consentTo, type Outcome, ok, type Refusal, refused } from '@idunn/kernel';
import { hostsOverlap, type ProjectOrder } from '@idunn/release';
import { type ComposeModel, type ModelService, unescaped } from '../model.ts';
import { DEFAULT_GRACE_MS } from '../run/services.ts';
import { about, changesOf } from './changes.ts';
import { checksIn } from './check-services.ts';
import { invalid } from './config.ts';
import { unroutedWarnings, whyLacking } from './coolify/variables.ts';
import { declaredInOutline, withoutServices } from './declared/left-out.ts';
import { declarationWarnings } from './declared/warnings.ts';
import { type TrackedAt, tableOf } from './grants/findings.ts';
import { type GrantJudgement, judgeModel, whyRefused } from './grants/judge.ts';
import { outsideServerNeeds } from './grants/outside.ts';
import { openedBy, type Publication, publicationsOf } from './grants/ports.ts';
import type { InspectedProject } from './inspect.ts';
import { dataPaths, mountedPaths, stateVolumes, untrackedSecretFiles, writableUploadPaths } from './paths.ts';
import { countsOf } from './replicas.ts';
import { warningsOf } from './warnings.ts';
import { bypassWarnings, isReplacedFor, publicWebsitesOf } from './website-ports.ts';

/** The most TCP ports that a project may publish. Each takes a listener in the router. */
const TCP_PORT_LIMIT = 256;
const GRACE_LIMIT_MS = 3_600_000;
const UNIT_MS: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1 };

type Website = ProjectContract['website'];

export function outlineOf(
  order: ProjectOrder,
  inspection: InspectedProject,
  trackedAt: TrackedAt,
): Outcome<ProjectOutline> {
  const { target } = order;
  const { model: written, required, failure, reading, template, declared } = inspection;
  if (written === null) {
    const reason = `${failure ? `${failure.reason} ` : ''}${target} has no value for ${required.join(', ')}.`;
    const values = required.map((name) => `${name}=VALUE`).join(' ');
    return refused(invalid(reason, `Run idunn env set ${target} ${values}`));
  }
  const services = servicesOf(written);
  if (services.length === 0)
    return refused(
      invalid(
        'The project has no service to run.',
        'If its services have profiles, name one in profiles of [compose].',
      ),
    );

  const website = websiteOf(order, written);
  if (!website.ok) return website;
  const unknownService = whyUnknownService(order, services);
  if (unknownService !== null) return refused(unknownService);
  const judged = judgeFor(order, written, website.value, trackedAt);
  const why = whyRefused(target, judged);
  if (why !== null) return refused(why);
  const routed = order.routeAddresses.length > 0 ? website.value : null;
  const templateRefusal = template && whyLacking(template, reading.values.variables, routed, order.websites);
  if (templateRefusal) return refused(templateRefusal);

  const { used, unprotected, bypassesRoute } = judged;
  const checks = reading.project.checks === undefined ? [] : checksIn(written);
  // A check needs its grants and its files, but is no part of the live project.
  const model = withoutServices(judged.model, checks);
  const uploaded = Object.keys(reading.project.untracked);
  const missingFiles = untrackedSecretFiles(judged.model, trackedAt).filter(({ path }) => !uploaded.includes(path));
  if (missingFiles.length > 0) {
    const paths = missingFiles.map(({ path }) => path);
    const remedy =
      `To upload it, run idunn up ${target} in a clone that has it. Or run idunn secret set ${target} NAME, ` +
      `and add "${paths[0]}" = { secret = "NAME" } to compose.untracked in the binding.`;
    return refused(invalid(`The project needs ${paths.join(' and ')}, which Git does not track.`, remedy));
  }

  const ports = routedPorts(judged);
  if (!ports.ok) return ports;
  const counts = countsOf(order, model, { ...order, services, website: website.value, ports: ports.value });
  if (!counts.ok) return counts;
  const { warnings: countWarnings, ...numbers } = counts.value;
  const mounted = mountedPaths(model, trackedAt);
  const covers = stateVolumes(model, dataPaths(mounted, uploaded));
  const replaced = publicationsOf(written).filter(isReplacedFor(order, written, website.value));
  const publicWebsites = publicWebsitesOf(order, written, website.value);
  const writable = writableUploadPaths(model, reading.project, trackedAt);
  const facts = { written, judged, replaced, mounted, writable, inspection };
  const closed = closedPorts(order, written, website.value, trackedAt);
  return ok({
    contract: {
      driver: 'compose',
      ...withOnlyIdleJobServices(reading.project, withoutServices(written, checks)),
      ...(checks.length > 0 && { checks }),
      grants: used,
      website: website.value,
      ...(order.websites && { websites: order.websites }),
      services,
      ...numbers,
      ports: ports.value,
      ...(publicWebsites.length > 0 && { publicWebsites }),
      changes: [
        ...changesOf(facts),
        ...about(checks, (names) => `From the second deployment on, ${names} must pass on a copy of the data.`),
        ...(order.noWayOut ? [`The containers reach no other machine without --accept ${consentTo('network')}.`] : []),
        ...closed.map(({ grant, because }) => `${because}. It stays closed without --grant ${grant}.`),
      ],
    },
    state: {
      volumes: [...Object.keys(covers), ...writable.map((path) => `files/${path}`)].toSorted(),
      unprotected,
      ...(bypassesRoute && { bypassesRoute }),
    },
    covers,
    graceMs: Math.min(
      GRACE_LIMIT_MS,
      Object.values(model.services).reduce((sum, service) => sum + longestStopMsOf(service), 0),
    ),
    ...declaredInOutline(declared),
    warnings: [
      ...declarationWarnings(order, declared, written, routed),
      ...bypassWarnings(order, model, judged),
      ...warningsOf(target, inspection, mounted),
      ...countWarnings,
      ...(template ? unroutedWarnings(target, template, routed, order.websites) : []),
    ],
  });
}

export function judgeFor(
  order: ProjectOrder,
  model: ComposeModel,
  website: Website,
  trackedAt: TrackedAt,
): GrantJudgement {
  const { grants, isStaging = false, closesOtherPorts = isStaging } = order;
  const isRouted = isReplacedFor(order, model, website);
  const isReplaced = (port: Publication): boolean => isRouted(port) || (closesOtherPorts && !openedBy(port, grants));
  const judged = judgeModel(model, { grants, trackedAt, isReplaced });
  const reached = isStaging && !order.noWayOut ? outsideServerNeeds(model) : [];
  const outside = reached.filter(({ grant }) => !grants.includes(grant));
  const faults = [...judged.faults, ...(order.publicImages ? buildFaults(order.target, model) : [])];
  return { ...judged, faults, missing: [...judged.missing, ...outside] };
}

/** A build gets the machine's registry logins, and can read every image and cache of Docker (I11). */
const buildFaults = (target: string, { services }: ComposeModel): readonly string[] =>
  Object.keys(services)
    .filter((name) => services[name]?.build !== undefined)
    .map((name) => `${name} builds its image, and with compose.public_images ${target} may only pull public ones.`);

/** The grants that would publish the ports which the binding leaves closed. */
export function closedPorts(
  { closesOtherPorts, ...order }: ProjectOrder,
  model: ComposeModel,
  website: Website,
  trackedAt: TrackedAt,
): GrantJudgement['missing'] {
  if (closesOtherPorts !== true) return [];
  return judgeFor(order, model, website, trackedAt).missing.filter(({ grant }) => grant.startsWith('port:'));
}

/** A job in a service that runs anyway leaves no trace in the plan, so that adding it needs no deployment. */
function withOnlyIdleJobServices(
  { jobServices = [], checks: _checks, ...files }: ProjectFiles,
  model: ComposeModel,
): ProjectFiles {
  const started = servicesOf(model).map(({ name }) => name);
  const idle = jobServices.filter((name) => Object.hasOwn(model.services, name) && !started.includes(name));
  return idle.length === 0 ? files : { ...files, jobServices: idle };
}

/** The services that get a container. */
export function servicesOf({ services }: ComposeModel): ProjectContract['services'] {
  const oneOffs = Object.values(services).flatMap(({ depends_on: needs = {} }) =>
    Object.keys(needs).filter((name) => needs[name]?.condition === 'service_completed_successfully'),
  );
  return Object.entries(services)
    .filter(
      ([, service]) =>
        (service['scale'] ?? tableOf(service['deploy'])['replicas']) !== 0 && service['provider'] === undefined,
    )
    .map(([name, { build, image = '' }]) => ({
      name,
      image: build ? null : unescaped(image),
      isOneOff: oneOffs.includes(name),
    }));
}

export function websiteOf({ website, routeAddresses }: ProjectOrder, model: ComposeModel): Outcome<Website> {
  if (website === null && routeAddresses.length === 0) return ok(null);
  const names = servicesOf(model).map(({ name }) => name);
  const service = website?.service ?? (names.length === 1 ? names[0] : undefined);
  if (service === undefined || !names.includes(service)) {
    const reason =
      service === undefined ? 'The binding has a [route], and names no website' : `The website is ${service}`;
    const remedy = 'Write website = "SERVICE:PORT" in [compose] of the binding.';
    return refused(invalid(`${reason}, and the project’s services are ${names.join(', ')}.`, remedy));
  }
  const websitePorts = publicationsOf(model).filter(
    (publication) => publication.service === service && publication.protocol === 'tcp',
  );
  // If the binding names no port, use the container's published TCP port, provided that it has only one.
  const [only = null, ...others] = new Set(websitePorts.map(({ port }) => port));
  return ok({ service, port: website?.port ?? (others.length === 0 ? only : null) });
}

function whyUnknownService(
  { target, websites = {} }: ProjectOrder,
  services: ProjectContract['services'],
): Refusal | null {
  const names = services.map(({ name }) => name);
  const [name, website] = Object.entries(websites).find(([, { service }]) => !names.includes(service)) ?? [];
  if (website === undefined) return null;
  return invalid(
    `The website ${name} leads to ${website.service}, and the project’s services are ${names.join(', ')}.`,
    `Correct to in [compose.websites.${name}] of the binding, or run idunn domain remove ${target} ${name}`,
  );
}

function routedPorts({ opened }: GrantJudgement): Outcome<readonly PublishedPort[]> {
  const tcpPorts = opened.filter(({ protocol }) => protocol === 'tcp');
  if (tcpPorts.length > TCP_PORT_LIMIT)
    return refused(invalid(`The project publishes ${tcpPorts.length} TCP ports, and the limit is ${TCP_PORT_LIMIT}.`));
  const ports: PublishedPort[] = [];
  for (const { service, port, host, published } of tcpPorts) {
    const other = ports.find(({ listen }) => listen.port === published && hostsOverlap(listen.host, host));
    if (other === undefined) ports.push({ service, port, listen: { host, port: Number(published) } });
    else if (other.service !== service || other.port !== port)
      return refused(
        invalid(`Port ${published} is published twice: for ${other.service}:${other.port} and ${service}:${port}.`),
      );
  }
  return ok(ports);
}

/** The `pre_stop` hooks get one grace period, and the program another. */
const longestStopMsOf = (service: ModelService): number => graceMsOf(service) * (service['pre_stop'] ? 2 : 1);

/** Parses a service's `stop_grace_period`. Compose prints it as a Go duration, such as `1m30s`. */
function graceMsOf({ stop_grace_period: period }: ModelService): number {
  if (typeof period !== 'string') return DEFAULT_GRACE_MS;
  const parts = [...period.matchAll(/([\d.]+)(ms|[hms])/g)];
  return Math.ceil(parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (UNIT_MS[unit] ?? 0), 0));
}
