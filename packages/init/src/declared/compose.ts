import { posix } from 'node:path';
import { composeReader, projectAt } from '../compose/files.ts';
import { settled } from '../compose/interpolate.ts';
import type { ComposeProject } from '../compose/load.ts';
import { holdsData, mountGaps } from '../compose/mounts.ts';
import { withPluginModel } from '../compose/plugin-model.ts';
import {
  byRank,
  imageOf,
  mayBeApp,
  portsOf,
  releaseAmong,
  runsOnce,
  tasksBeside,
  WEB_PORTS,
} from '../compose/roles.ts';
import { publicValue, publicWords, wholeCommand } from '../compose/secrets.ts';
import type { ComposePort, ComposeService } from '../compose/service.ts';
import type { Facts } from '../facts.ts';
import { nameOf } from '../guess/manifest.ts';
import { idOf, nameOfImage } from '../names.ts';
import { dockerfilesOf, hasManifest, MANIFEST } from './dockerfile.ts';
import { lineOf, variable } from './documents.ts';
import type { DeploymentFile } from './model.ts';

/**
 * Matches the start of a command that waits for another service. That part is removed, because the service's name does
 * not resolve outside a container.
 */
const WAITS = /^.{0,200}?(?:wait-for|\/dev\/tcp|pg_isready|nc -z).*?(?:\bdone\s*(?:;|&&)| -- |&&)\s*/s;

/**
 * Reads what a compose file says about the repository's program. The file may lack the program itself, and list only
 * the servers that the program needs.
 */
export function readCompose(file: string, text: string, facts: Facts): DeploymentFile | null {
  const { chosen = [], model } = facts.compose ?? {};
  if (chosen.length === 0 && !file.includes('compose') && !text.includes('services:')) return null;
  const folder = posix.basename(posix.join(facts.repository, facts.prefix, posix.dirname(file)));
  const loaded = projectAt(file, composeReader(facts), chosen, idOf(folder));
  const project = model?.file === file && !facts.outer ? withPluginModel(loaded, model.text, facts) : loaded;
  const app = programIn(project, facts);
  if (app === undefined && file.includes('/') && chosen.length === 0) return null;

  const tasks = app === undefined ? [] : tasksBeside(app, project.services);
  const others = project.services
    .filter((one) => one !== app && !tasks.includes(one))
    .map(({ name, image, build }) => ({ name, image: image?.shown ?? `built from ${build?.context}` }));
  return { file, project, others, ...(app && describeService(file, project, [app, ...tasks], facts)) };
}

/**
 * Finds the service that runs the repository's program. If the repository has a program, a ready-made image counts only
 * if it has that program's name or port. Many images share the usual web ports, so an image on one of them must also
 * mention the name, as `acme/shop-web` does.
 */
function programIn({ services }: ComposeProject, facts: Facts): ComposeService | undefined {
  const ranked = byRank(services);
  const isOfProgram = (path: string): boolean => path === 'Dockerfile' || MANIFEST.test(posix.basename(path));
  const hasProgram = !facts.compose?.chosen[0] && facts.tracked.some(isOfProgram);
  const names = [facts.repository, facts.remote ?? '', nameOf(facts)].map((one) => idOf(posix.basename(one, '.git')));
  const isExposed = ({ target }: ComposePort): boolean =>
    dockerfilesOf(facts, null).some(
      ({ isOfApp, image }) => isOfApp && image?.ports.some(({ value }) => value === target),
    );
  const mentionsName = (service: ComposeService): boolean =>
    names.some((name) => `-${idOf(imageOf(service))}-`.includes(`-${name}-`));
  const runsOurProgram = (service: ComposeService): boolean =>
    !hasProgram ||
    service.build !== undefined ||
    names.includes(idOf(nameOfImage(imageOf(service)))) ||
    service.ports.some((port) => isExposed(port) && (mentionsName(service) || !WEB_PORTS.includes(port.target)));

  return (
    ranked.find(({ build, ports, command }) => build?.context === '.' && (ports.length > 0 || !command)) ??
    ranked.find(({ build }) => build !== undefined && hasManifest(facts, build.context)) ??
    ranked.find((one) => mayBeApp(one) && runsOurProgram(one))
  );
}

/** Describes one service of a project. Its tasks are the other services that run the same build or image. */
export function describeService(
  file: string,
  project: ComposeProject,
  [service, ...tasks]: readonly [ComposeService, ...ComposeService[]],
  facts: Facts,
): DeploymentFile {
  const { build, healthcheck, entrypoint, command, environment } = service;
  const release = releaseAmong(tasks, project.services);
  const workers = tasks.filter((one) => !runsOnce(one, project.services));
  const mounts = [service, ...tasks].flatMap((one) => one.mounts);
  const args = new Map([...(build?.args ?? [])].map(([name, value]) => [name, publicValue(name, value)]));
  return {
    file,
    project,
    service,
    build: build && { ...build, args },
    entrypoint: entrypoint && publicWords(entrypoint),
    start: commandOf({ command, entrypoint: undefined }),
    releaseCommand: release && commandOf(release),
    processes: workers.map((one) => [one.name, commandOf(one) ?? '']),
    ports: portsOf(service, service.ports.length > 0 ? [] : project.services),
    healthcheck: healthcheck && { value: publicWords(healthcheck).join(' '), argv: wholeCommand(healthcheck) },
    volumes: mounts.filter((one) => holdsData(one, facts)).map(({ target }) => target),
    variables: [...environment].map(([name, value]) =>
      variable(name, settled(value), value.unset === 'required' || value.isPrivate),
    ),
    doubts: mountGaps(service, facts).map((one) => ({ ...one, about: { servicesOf: file } })),
  };
}

function commandOf({ entrypoint, command }: Pick<ComposeService, 'entrypoint' | 'command'>): string | undefined {
  const words = publicWords([...(entrypoint ?? []), ...(command ?? [])]);
  const line = words.length === 3 && words[1] === '-c' ? (words[2] ?? '') : lineOf(words);
  return line.trim().replace(WAITS, '') || undefined;
}
