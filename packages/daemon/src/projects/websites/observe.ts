// Asks a running project which of its further ports answer HTTP, and whether a website redirects to itself.
import { urlOf } from '@idunn/authority';
import { addressName, isProtected, projectOf, projectWebsites, websitesOf } from '@idunn/config';
import type { LocalHost } from '@idunn/host';
import { mayAnswerHttp } from '@idunn/init';
import { type Outcome, ok } from '@idunn/kernel';
import type { DoctorCheck, ObservedPorts } from '@idunn/schemas';
import type { RecordReader } from '../../core/records.ts';
import { servedLast } from '../../deploy/verify/dossier.ts';

/** A range of ports is for media or games. */
const PORT_LIMIT = 16;
const DOCTOR_TARGETS = 32;

export interface ObservingDeps {
  readonly store: RecordReader;
  readonly containers: Pick<LocalHost['containers'], 'has' | 'probe'>;
}

async function liveProject({ store, containers }: ObservingDeps, target: string) {
  const plan = containers.has(target) ? (await servedLast(store, target))?.plan : undefined;
  const project = plan && projectOf(plan.launch);
  return project && plan.route?.protocol === 'http' ? { plan, project } : null;
}

type LiveProject = Awaited<ReturnType<typeof liveProject>>;

/** The published ports that could be websites. No database is asked, and no port that is known for another protocol. */
export async function observePorts(
  deps: ObservingDeps,
  target: string,
  signal: AbortSignal,
): Promise<Outcome<ObservedPorts>> {
  return probePorts(deps, target, await liveProject(deps, target), signal);
}

async function probePorts(
  deps: ObservingDeps,
  target: string,
  live: LiveProject,
  signal: AbortSignal,
): Promise<Outcome<ObservedPorts>> {
  const { ports = [], services = [] } = live?.project ?? {};
  const imageOf = (service: string) => services.find(({ name }) => name === service)?.image ?? null;
  const possible = ports.filter(({ service, port }) => mayAnswerHttp(imageOf(service), port));
  const asked = possible.length > PORT_LIMIT ? [] : possible;
  const probes = asked.map(({ service, port }) => ({ service, port }));
  const answers = probes.length === 0 ? ok([]) : await deps.containers.probe(target, probes, signal);
  if (!answers.ok) return answers;
  const withAnswer = (answer: string) =>
    asked.flatMap(({ service, port, listen }, at) =>
      answers.value[at] === answer ? { to: `${service}:${port}`, address: addressName(listen) } : [],
    );
  return ok({ schema: 'idunn.observed-ports/v1', target, http: withAnswer('http'), closed: withAnswer('closed') });
}

/** A sentence for each HTTPS website whose container answers with a redirect to the very same URL. */
export async function redirectLoops(
  deps: ObservingDeps,
  target: string,
  signal: AbortSignal,
): Promise<Outcome<readonly string[]>> {
  const live = await liveProject(deps, target);
  if (live === null) return ok([]);
  const backends = projectWebsites(live.plan.launch);
  const probes = websitesOf(live.plan.route).flatMap((website) => {
    const { service, port } = backends.find(({ name }) => name === website.website) ?? {};
    if (!service || !port || !website.tls || website.stripPrefix || website.names.length === 0) return [];
    return { service, port, url: urlOf({ ...website, protocol: 'http' }, false) };
  });
  const answers = probes.length === 0 ? ok([]) : await deps.containers.probe(target, probes, signal);
  if (!answers.ok) return answers;
  const looping = probes.filter((_, at) => answers.value[at] === 'loop');
  return ok(looping.map(({ service, url }) => `${url} redirects to itself, because ${service} gets it as plain HTTP.`));
}

/** Offers to make a website of each further port that answers HTTP, and names those that get past a protection. */
export async function portChecks(deps: ObservingDeps, targets: readonly string[], signal: AbortSignal) {
  const projects = targets.filter((target) => deps.containers.has(target)).slice(0, DOCTOR_TARGETS);
  const checks = await Promise.all(projects.map((target) => checkPorts(deps, target, signal)));
  return checks.flat();
}

async function checkPorts(deps: ObservingDeps, target: string, signal: AbortSignal): Promise<DoctorCheck[]> {
  const live = await liveProject(deps, target);
  const observed = await probePorts(deps, target, live, signal);
  if (!observed.ok || live === null) return [];
  const guarded = websitesOf(live.plan.route).filter(isProtected);
  const isGuarded = (to: string): boolean =>
    projectWebsites(live.plan.launch).some(
      ({ name, service, port }) => `${service}:${port}` === to && guarded.some(({ website }) => website === name),
    );
  return observed.value.http.map(({ to, address }) => ({
    check: 'websites',
    verdict: 'note',
    ...(isGuarded(to)
      ? {
          detail: `${to} of ${target} also answers at ${address}, without the protection of its website`,
          remedy: `Take that port out of compose.grants: idunn edit ${target}`,
        }
      : {
          detail: `${to} of ${target} answers HTTP, but no deployment holds, replays or watches its requests`,
          remedy: `Run idunn domain add ${target} ${address} --to ${to}`,
        }),
  }));
}
