// Reports what a Compose project contains, and which variables, files and grants it still needs.

import { CHECK_PROFILE } from '@idunn/config';
import { type Outcome, ok, refused } from '@idunn/kernel';
import type { ProjectOrder, ProjectSurvey } from '@idunn/release';
import type { ComposeModel } from '../model.ts';
import { pathName } from './changes.ts';
import { runConfig } from './config.ts';
import { siteName } from './coolify/sites.ts';
import { unroutedWarnings } from './coolify/variables.ts';
import { declarationWarnings } from './declared/warnings.ts';
import { type TrackedAt, tableOf, textOf } from './grants/findings.ts';
import { whyRefused } from './grants/judge.ts';
import { isOnlyInternal, publicationOf } from './grants/ports.ts';
import { type InspectedProject, inspectProject } from './inspect.ts';
import { closedPorts, judgeFor, servicesOf, websiteOf } from './outline.ts';
import { keptVolumes, type MountedDataPath, mountedPaths, untrackedSecretFiles, writableUploadPaths } from './paths.ts';
import type { ReadingContext } from './sandboxed.ts';
import { trackedAt } from './tree.ts';
import { variableEffects } from './variable-effects.ts';
import { renamedVariables } from './variable-names.ts';
import { developmentWarnings } from './warnings.ts';

type Survey = Omit<ProjectSurvey, 'schema' | 'commit'>;

/** Reports a tree's project, and what the binding still lacks for it. `more` adds facts from Docker. */
export async function surveyProject(
  context: ReadingContext,
  order: ProjectOrder,
  tree: string,
  signal: AbortSignal,
  more?: (survey: Survey, inspection: InspectedProject) => Promise<Partial<Survey>>,
): Promise<Outcome<Survey>> {
  const inspected = await inspectProject(context, order, tree, signal);
  if (!inspected.ok) return inspected;
  const { reading, model, text } = inspected.value;

  const hasProfiles = model !== null && /\bprofiles\b|^include\b/m.test(text);
  const profileListing = hasProfiles ? await runConfig(context, reading, ['--profiles'], signal) : null;
  const profiles =
    profileListing?.ok === true && profileListing.value.code === 0
      ? (profileListing.value.stdout.match(/\S+/g) ?? [])
      : [];
  const survey = surveyOf(order, inspected.value, profiles, (path) => trackedAt(tree, path));
  if (!survey.ok) return survey;
  const dockerFacts = await more?.(survey.value, inspected.value);
  return ok({
    ...survey.value,
    ...dockerFacts,
    ...(await variableEffects(context, inspected.value, signal)),
    renamedVariables: renamedVariables(text),
  });
}

export function surveyOf(
  order: ProjectOrder,
  { reading: { project, values }, model, required, unset, madeFiles, failure, template, declared }: InspectedProject,
  profiles: readonly string[],
  tracked: TrackedAt,
): Outcome<Survey> {
  const survey: Survey = {
    files: project.dockerfile === undefined ? [...project.files] : [project.dockerfile],
    unsetVariables: [...required, ...unset].map((name) => ({ name, required: required.includes(name) })),
    missingFiles: madeFiles.map((path) => ({ path, use: 'env_file' })),
    services: [],
    otherProfiles: profiles.filter((name) => name !== CHECK_PROFILE && !project.profiles.includes(name)),
    volumes: [],
    neededGrants: [],
    warnings: failure === undefined ? [] : [failure.reason],
    ...(template && {
      template: {
        websites: [...new Set(template.sites.map(siteName))],
        ...(template.sites[0]?.isMain && { main: siteName(template.sites[0]) }),
        generated: template.generated.filter((name) => !Object.hasOwn(values.variables, name)),
      },
    }),
  };
  if (model === null) return ok(survey);

  // Assume a route if there is none yet, because the first `up` names the website before it writes the route.
  const website = websiteOf(order, model);
  const routeAddresses = order.routeAddresses.length > 0 ? order.routeAddresses : [{ host: '', port: 0 }];
  const judged = judgeFor({ ...order, routeAddresses }, model, website.ok ? website.value : null, tracked);
  const closed = closedPorts({ ...order, routeAddresses }, model, website.ok ? website.value : null, tracked);
  const fault = whyRefused(order.target, { ...judged, missing: [] });
  if (fault !== null) return refused(fault);

  const mounted = mountedPaths(judged.model, tracked);
  const writable = writableUploadPaths(judged.model, project, tracked);
  const isInMemory = (path: string): boolean => Object.hasOwn(project.untracked, path) && !writable.includes(path);
  const kept = mounted.filter(({ inTree }) => !isInMemory(inTree ?? '/'));
  const files = untrackedSecretFiles(model, tracked).filter(({ path }) => !Object.hasOwn(project.untracked, path));
  return ok({
    ...survey,
    missingFiles: [...survey.missingFiles, ...files],
    services: servicesOf(model).map((service) => ({
      ...service,
      ports: portsOf(model, service.name),
      dependsOn: Object.keys(model.services[service.name]?.depends_on ?? {}),
      ...callsOf(model, service.name),
      hasVolume: hasVolume(model, service.name, mounted),
    })),
    volumes: [...new Set([...keptVolumes(judged.model), ...kept.map(pathName)])],
    neededGrants: [...judged.missing],
    ...(closed.length > 0 && { closedPorts: [...closed] }),
    ...(declared && declared.routes.length + declared.unread.length + declared.proxies.length > 0 && { declared }),
    warnings: [
      ...(order.website ? declarationWarnings(order, declared, model, order.website) : []),
      ...developmentWarnings(model, mounted),
      ...(template && order.website ? unroutedWarnings(order.target, template, order.website, order.websites) : []),
    ],
  });
}

/** A frontend names its API in a variable or a build argument, often by the port that the browser reaches. */
function callsOf({ services }: ComposeModel, name: string): { calls?: string[] } {
  const { environment, build } = services[name] ?? {};
  const urls = Object.entries({ ...environment, ...tableOf(build?.['args']) })
    // An API names its frontend too, as the origin that it allows or the page that it links to.
    .filter(
      ([variable]) => /API|BACKEND|SERVER|GRAPHQL|UPSTREAM|PROXY/i.test(variable) && !/CORS|ORIGIN/i.test(variable),
    )
    .flatMap(([, value]) => URL.parse(textOf(value)) ?? []);
  const calls = Object.entries(services).flatMap(([other, { ports = [] }]) => {
    const isCalled = ({ hostname, port }: URL) => hostname === other || ports.some((one) => one.published === port);
    return other !== name && urls.some(isCalled) ? other : [];
  });
  return calls.length === 0 ? {} : { calls };
}

function hasVolume({ services }: ComposeModel, name: string, mounted: readonly MountedDataPath[]): boolean {
  const fromGit = mounted.filter(({ service, tracked }) => service === name && tracked !== 'untracked');
  return (services[name]?.volumes ?? []).some(
    ({ source, target, read_only }) => source && !read_only && !fromGit.some((mount) => mount.target === target),
  );
}

function portsOf(model: ComposeModel, name: string): Survey['services'][number]['ports'] {
  const { ports = [], expose = [] } = model.services[name] ?? {};
  const exposed = expose.map((text) => ({ target: Number.parseInt(text, 10), protocol: text.split('/')[1] }));
  const onlyExposed = exposed.filter(({ target }) => target > 0 && ports.every((port) => port.target !== target));
  return [...ports, ...onlyExposed]
    .map((port) => publicationOf(name, port))
    .map(({ port, protocol, host, published }) => ({
      port,
      protocol: protocol === 'tcp' ? 'tcp' : 'udp',
      host,
      published: isOnlyInternal(model, name) ? null : published,
    }));
}
