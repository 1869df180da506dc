// Finds projects that Compose runs without Idunn, and reads what the first `up`, the planner and the build need to know
// to take one over.
import { realpath } from 'node:fs/promises';
import { basename, dirname, relative, resolve } from 'node:path';
import type { ProjectOutline } from '@idunn/config';
import { readPlainFile } from '@idunn/kernel';
import type { ProjectOrder, ProjectSurvey } from '@idunn/release';
import { namesIn } from '@idunn/system/files';
import type { ComposeContext } from '../context.ts';
import { type EngineImage, inspectImage } from '../images/engine.ts';
import { namedByLastRelease } from '../links/common-names.ts';
import { LABEL, projectDirectory } from '../names.ts';
import { dotEnvOf } from '../read/config.ts';
import type { InspectedProject } from '../read/inspect.ts';
import { besideQuestions } from './beside.ts';
import { existingVolumeQuestions } from './existing-volumes.ts';
import { readMoveNote } from './note.ts';
import { outsideToolQuestions } from './outside-tools.ts';
import {
  allContainers,
  allVolumes,
  directoryOf,
  PLAIN_LABEL,
  type PlainContainer,
  plainContainers,
  plainProjectOf,
} from './plain-project.ts';
import { readOnlyFiles, readOnlyQuestions } from './read-only.ts';

const OLD_FILE_LIMIT_BYTES = 128 * 1_024;

type Order = Pick<ProjectOrder, 'target' | 'takeOver'>;
type PlainProject = NonNullable<ProjectSurvey['plainProjects']>[number];

interface ProjectNames {
  /** What the project may be called. */
  readonly names: readonly string[];
  readonly services: readonly string[];
}

export async function surveyEngine(
  context: ComposeContext,
  order: Order,
  survey: Pick<ProjectSurvey, 'files' | 'missingFiles'>,
  inspection: InspectedProject,
): Promise<Pick<ProjectSurvey, 'plainProjects' | 'downProjects' | 'oldProject'>> {
  const { names } = inspection;
  const next = { names: [order.target, names?.project ?? order.target], services: names?.services ?? [] };
  return {
    ...(await findPlainProjects(context, next)),
    ...(await surveyOldProject(context, order, survey, inspection)),
  };
}

/**
 * Says whether two projects match by name, or else by their services. The services count because Coolify and Dokploy
 * give a project a random name. Pure.
 */
export function matchOf(old: ProjectNames, next: ProjectNames): PlainProject['match'] | null {
  const normalized = (name: string): string => name.toLowerCase().replaceAll(/[^a-z0-9]/g, '');
  if (old.names.some((name) => next.names.map(normalized).includes(normalized(name)))) return 'name';
  // They must be most of the old project's, or a lone `web` would match every app on the server.
  const areMost = 2 * next.services.length > new Set(old.services).size;
  return areMost && next.services.every((name) => old.services.includes(name)) ? 'services' : null;
}

/** Lists the plain Compose projects that may be this project, the likeliest first. Skips those already taken over. */
async function findPlainProjects(
  context: ComposeContext,
  next: ProjectNames,
): Promise<Pick<ProjectSurvey, 'plainProjects' | 'downProjects'>> {
  const [containers, volumes] = await Promise.all([allContainers(context), allVolumes(context)]);
  if (!containers.ok || !volumes.ok) return { plainProjects: [] };
  const targets = await namesIn(dirname(projectDirectory(context, 'any')));
  const notes = await Promise.all(targets.map((target) => readMoveNote(context, target).catch(() => null)));
  const projects = Map.groupBy(containers.value, plainProjectOf);
  // Also find projects by their volumes, because `docker compose down` leaves no containers.
  for (const { Labels: labels } of volumes.value) {
    if (labels && !(LABEL.fleet in labels) && !projects.has(labels[LABEL.project]))
      projects.set(labels[LABEL.project], []);
  }

  const remaining = [...projects].flatMap(([name, group]) =>
    name === undefined || notes.some((note) => note?.movedFrom === name) ? [] : { name, group },
  );
  const matches = remaining.flatMap(({ name, group }) => {
    const directory = group[0]?.Labels?.[PLAIN_LABEL.directory] ?? null;
    const services = group.flatMap(({ Labels }) => Labels?.[LABEL.service] ?? []);
    const match = matchOf({ names: [name, basename(directory ?? name)], services }, next);
    return match === null ? [] : { name, directory, match, isRunning: group.some(({ State }) => State === 'running') };
  });
  const rank = ({ match, isRunning }: PlainProject): number => 2 * Number(match !== 'name') + Number(!isRunning);
  return {
    plainProjects: matches.toSorted((one, other) => rank(one) - rank(other)),
    downProjects: remaining.flatMap(({ name, group }) => (group.length === 0 ? name : [])),
  };
}

/** The containers that are still to be taken over. A read error gives an empty list, and the rehearsal reports it. */
export async function awaitedContainers(
  context: ComposeContext,
  { target, takeOver }: { readonly target: string; readonly takeOver?: string | undefined },
): Promise<readonly PlainContainer[]> {
  if (takeOver === undefined || (await readMoveNote(context, target)).movedFrom !== undefined) return [];
  const listed = await plainContainers(context, takeOver);
  return listed.ok ? listed.value : [];
}

/** Adds the take-over to a project's outline. It stays there afterwards, so that the next `up` gets the same plan. */
export async function withTakeOver(
  context: ComposeContext,
  order: Order,
  outline: ProjectOutline,
): Promise<ProjectOutline> {
  const { takeOver } = order;
  if (takeOver === undefined) return outline;
  const containers = await awaitedContainers(context, order);
  const moving = { target: order.target, from: takeOver, containers, shared: outline.state.unprotected };
  const outsideTools = await outsideToolQuestions(context, moving);
  const freedPorts = containers
    .flatMap(({ ports, isRunning }) => (isRunning ? ports : []))
    .flatMap(({ protocol, published }) => (protocol === 'tcp' ? published : []));
  const changes = [...outline.contract.changes, `The first deployment stops ${takeOver}, and takes over its data.`];
  const contract = { ...outline.contract, changes, takeOver };
  return { ...outline, freedPorts, ...(outsideTools.length > 0 && { outsideTools }), contract };
}

/** Asks about the machine's storage that Compose would mount, where the project would have storage of its own. */
export async function apartQuestions(
  context: ComposeContext,
  order: ProjectOrder,
  inspection: InspectedProject,
  signal: AbortSignal,
): Promise<Pick<ProjectOutline, 'apart'>> {
  const [{ target, isPreview, isStaging }, { model }] = [order, inspection];
  if (model === null || isPreview || isStaging) return {};
  const containers = await awaitedContainers(context, order);
  const apart = [
    ...(await existingVolumeQuestions(context, order, model, () => namedByLastRelease(context, target, signal))),
    ...(await readOnlyQuestions(target, containers, inspection)),
    ...(await besideQuestions(target, containers, model)),
  ];
  return apart.length === 0 ? {} : { apart };
}

/** The exact image that a service of the old project runs. Its tag `name` may point to a newer image by now. */
export async function oldImage(
  context: ComposeContext,
  containers: readonly PlainContainer[],
  { service, name }: { readonly service: string; readonly name: string },
): Promise<EngineImage | null> {
  const old = containers.find((one) => one.service === service && one.image.name === name && !one.isOneOff);
  const image = old && (await inspectImage(context.engine, old.image.id));
  return image?.ok === true ? image.value : null;
}

/** The old project's ports, and its copies of the files that Git does not track. */
async function surveyOldProject(
  context: ComposeContext,
  order: Order,
  survey: Pick<ProjectSurvey, 'files' | 'missingFiles'>,
  inspection: InspectedProject,
): Promise<Pick<ProjectSurvey, 'oldProject'>> {
  const containers = await awaitedContainers(context, order);
  if (containers.length === 0) return {};
  const [directory, dotEnv] = [directoryOf(containers), dotEnvOf(survey)];
  const files: Record<string, string> = {};
  for (const path of new Set([dotEnv, ...survey.missingFiles.map((one) => one.path)])) {
    if (directory === null || path.startsWith('../')) continue;
    const given = path === dotEnv ? containers[0]?.labels[PLAIN_LABEL.envFiles]?.match(/[^,]+/g) : null;
    const places = (given ?? [relative(dirname(dotEnv), path)]).map((one) => resolve(directory, one));
    const [first, ...more] = (await Promise.all(places.map(readOldFile))).filter((bytes) => bytes !== null);
    if (first === undefined) continue;
    files[path] = Buffer.concat([first, ...more.flatMap((bytes) => [Buffer.from('\n'), bytes])]).toString('base64');
  }

  const ports = containers.flatMap(({ service, ports: exposed }) => exposed.map((port) => ({ service, ...port })));
  // Prefer a running container, because a stopped one may come from a start with other compose files.
  const { labels } = containers.find(({ isRunning }) => isRunning) ?? containers[0] ?? {};
  const started = labels?.[PLAIN_LABEL.composeFiles]?.split(',') ?? [];
  const composeFiles = directory === null ? [] : started.map((file) => resolve(directory, file));
  return { oldProject: { ports, files, composeFiles, mountedFiles: await readOnlyFiles(containers, inspection) } };
}

/** Reads a file of the old project. It follows symbolic links, as Compose does. */
const readOldFile = (file: string): Promise<Buffer | null> =>
  realpath(file)
    .then((real) => readPlainFile(real, { limitBytes: OLD_FILE_LIMIT_BYTES }))
    .catch(() => null);
