import { posix } from 'node:path';
import { type Facts, firstTracked, textOf } from '../facts.ts';
import type { Doubt } from '../model.ts';
import { type ComposeService, readCompose } from './compose.ts';
import { COMPOSE_FILES, DOCKERFILES } from './files.ts';

/** What the repository declares about containers. Paths are relative to the inspected directory. */
export interface Findings {
  readonly dockerfile: { readonly path: string; readonly text: string } | null;
  readonly composeFile: string | null;
  /** The service of the compose file that is built from that Dockerfile. */
  readonly service: ComposeService | null;
  readonly others: readonly ComposeService[];
  /** Parts of the compose file that the user must handle, regardless of how the service is built. */
  readonly doubts: readonly Doubt[];
}

export function findDockerfile(facts: Facts): Findings {
  const composeFile = firstTracked(facts, COMPOSE_FILES);
  const read = composeFile === null ? [] : readCompose(textOf(facts, composeFile) ?? '');
  const services = typeof read === 'string' ? [] : read;
  const usual = firstTracked(facts, DOCKERFILES);
  // A compose file is often for development, and then the usual Dockerfile is the one for production.
  const built = services.filter(({ build }) => build !== undefined && textOf(facts, build.dockerfile) !== null);
  const fitting = built.filter((one) => !isForDevelopment(one) || usual === null);
  const rank = ({ ports, build }: ComposeService): number =>
    Number(ports.length > 0) * 2 + Number(posix.dirname(build?.dockerfile ?? '') === '.');
  const service = fitting.toSorted((one, other) => rank(other) - rank(one))[0] ?? null;
  const others = services.filter((one) => one !== service && (!built.includes(one) || fitting.includes(one)));
  const path = service?.build?.dockerfile ?? usual;
  const text = path === null ? null : textOf(facts, path);
  const doubts: Doubt[] = [];
  if (typeof read === 'string') {
    doubts.push({ what: `${composeFile} is not used: ${read}`, remedy: 'Correct it, and run idunn init again.' });
  }
  const dockerfile = path === null || text === null ? null : { path, text };
  if (service === null || !runsForDevelopment(service)) return { dockerfile, composeFile, service, others, doubts };
  doubts.push({
    what: `${composeFile} runs ${service.name} for development, so its command and variables are not used`,
    remedy: 'Give the variables that production needs with idunn env set.',
  });
  const asBuilt = { ...service, entrypoint: null, command: null, environment: new Map() };
  return { dockerfile, composeFile, service: asBuilt, others, doubts };
}

/** Adds the services that nothing replaces to the doubts. */
export function composeDoubts({ composeFile, others, doubts }: Findings, hasPostgres: boolean): readonly Doubt[] {
  const left = others.filter(({ image = '' }) => !hasPostgres || !/(?:^|\/)postgres(?:ql)?(?:[:@]|$)/.test(image));
  if (left.length === 0) return doubts;
  const what = `${composeFile} also has ${namesOf(left)}, which this service does not run`;
  const remedy = 'Run each by itself, or as a service of its own, and give its address to the program in the binding.';
  return [{ what, remedy }, ...doubts];
}

const isForDevelopment = ({ build }: ComposeService): boolean =>
  /(?:^|[./_-])(?:dev|development|local|test)(?:$|[./_-])/i.test(`${build?.dockerfile}/${build?.target ?? ''}`);

const runsForDevelopment = ({ command, environment }: ComposeService): boolean =>
  /(?:^|[\s:-])(?:dev|watch|reload|nodemon|runserver)(?:$|\s)/.test(
    command?.filter((word) => !word.startsWith('--no-')).join(' ') ?? '',
  ) || [...environment].some(([name, value]) => /(?:^|_)ENV(?:IRONMENT)?$/.test(name) && /^dev/i.test(value ?? ''));

export const namesOf = (services: readonly ComposeService[]): string =>
  services.map(({ name, image, build }) => `${name} (${image ?? `built from ${build?.context}`})`).join(', ');
