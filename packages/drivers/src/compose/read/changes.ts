// Lists for `idunn plan` where Idunn runs a project differently from what its compose file says. Pure.
import type { ComposeModel, ModelService } from '../model.ts';
import { writtenPathOf } from '../names.ts';
import { countOf } from '../run/services.ts';
import type { GrantJudgement } from './grants/judge.ts';
import { type Publication, publicationsOf } from './grants/ports.ts';
import type { InspectedProject } from './inspect.ts';
import { keptVolumes, type MountedDataPath } from './paths.ts';

/** How many names a sentence lists. */
const NAME_LIMIT = 8;

interface Facts {
  readonly written: ComposeModel;
  readonly judged: GrantJudgement;
  /** The service behind the route. */
  /** The published ports that the route replaces. */
  readonly replaced: readonly Publication[];
  readonly mounted: readonly MountedDataPath[];
  /** The uploaded files whose changes are kept. */
  readonly writable: readonly string[];
  readonly inspection: InspectedProject;
}

export function listed(names: readonly string[]): string {
  const all = [...new Set(names)];
  const rest = all.length > NAME_LIMIT ? ` and ${all.length - NAME_LIMIT} more` : '';
  return all.slice(0, NAME_LIMIT).join(', ') + rest;
}

/** Returns one sentence about these names, or no sentence if the list is empty. */
export const about = (names: readonly string[], sentence: (names: string) => string): readonly string[] =>
  names.length === 0 ? [] : [sentence(listed(names))];

export const pathName = ({ inTree, inData }: MountedDataPath): string =>
  inTree === null ? writtenPathOf(inData) : `./${inTree}`;

const portName = ({ service, published, port }: Publication): string => `${published ?? port} of ${service}`;

export function changesOf({ written, judged, replaced, mounted, writable, inspection }: Facts): readonly string[] {
  const servicesWith = (has: (service: ModelService) => unknown): readonly string[] =>
    Object.entries(written.services).flatMap(([name, service]) => (has(service) ? name : []));
  const isFromGit = ({ tracked }: MountedDataPath): boolean => tracked !== 'untracked';
  const uploaded = Object.keys(inspection.reading.project.untracked);
  const inState = mounted.filter((mount) => !isFromGit(mount) && !uploaded.includes(mount.inTree ?? '/'));
  const withoutHostPort = publicationsOf(written).filter(
    (publication) =>
      publication.published === null && !replaced.some((other) => portName(other) === portName(publication)),
  );
  const scaled = servicesWith((definition) => countOf(definition) > 1);
  const published = judged.opened.filter(({ protocol }) => protocol === 'tcp').map(({ service }) => service);

  return [
    'Images are pinned by id, and every name in the engine is unique to this service.',
    ...about(
      servicesWith(({ build, image }) => build && image),
      (names) => `The build of ${names} does not get its image: tag.`,
    ),
    ...about(
      servicesWith((definition) => definition.container_name),
      (names) => `The container_name of ${names} is only a name in the project’s networks.`,
    ),
    ...about([...keptVolumes(judged.model), ...inState.map(pathName)], (names) => `The data directory holds ${names}.`),
    ...about(
      mounted.filter(isFromGit).map(pathName),
      (names) => `Each release provides ${names}. What a container writes there is kept as data.`,
    ),
    ...about(writable, (names) => `The data directory holds the stored ${names}, with what a container writes there.`),
    ...about(
      inspection.madeFiles,
      (names) => `Idunn makes ${names} from the service’s variables, because Git has no such file.`,
    ),
    ...about(replaced.map(portName), (names) => `The route takes the place of port ${names}.`),
    ...about(
      judged.opened.filter(({ protocol }) => protocol === 'tcp').map(portName),
      (names) => `Idunn’s router publishes port ${names}.`,
    ),
    ...about(
      judged.opened.filter(({ isNarrowed }) => isNarrowed).map(portName),
      (names) => `As you allowed, only 127.0.0.1 reaches port ${names}.`,
    ),
    ...about(
      withoutHostPort.map(portName),
      (names) => `Idunn does not publish port ${names}, for which the file names no port of the machine.`,
    ),
    ...about(
      scaled.filter((name) => published.includes(name)),
      (names) => `The router sends all traffic for ${names} to the first container, and none to the others.`,
    ),
    ...about(
      servicesWith((definition) => definition['pre_stop']),
      (names) => `Idunn waits at most one stop_grace_period for the pre_stop hooks of ${names}.`,
    ),
    ...about(
      servicesWith((definition) => definition['provider']),
      (names) => `Idunn does not start the provider of ${names}, so no container gets variables from it.`,
    ),
    ...(inspection.reading.project.dockerfile === undefined
      ? []
      : ['The container gets all variables, and its build those that it declares with ARG.']),
    ...(inspection.hasDotEnv && inspection.reading.project.dockerfile === undefined
      ? ['Compose reads the tracked .env with the service’s variables written into it.']
      : []),
    ...(inspection.template === undefined
      ? []
      : ['Idunn reads the file as Coolify does, so every container gets every variable.']),
    'Idunn applies the restart policies in the engine’s place, and starts the project after a boot.',
  ];
}
