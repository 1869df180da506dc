// Proposes a container from its Dockerfile and the deployment file that runs it, not from the app's code.

import { posix } from 'node:path';
import { TEMPORARY_VOLUME } from '@idunn/kernel/dockerfile';
import { publicWords } from '../compose/secrets.ts';
import type { FoundDockerfile } from '../declared/dockerfile.ts';
import { TOOL_CACHE } from '../declared/files.ts';
import { deploymentOf } from '../declared/index.ts';
import { type DeploymentFile, isComposed } from '../declared/model.ts';
import type { Facts } from '../facts.ts';
import { plainWords } from '../guess/split-command.ts';
import { declaredFact, type Proposal, suspicion, type Wishes } from '../model.ts';
import { isWithin } from '../paths.ts';
import { POSTGRES_STORE } from '../postgres/logins.ts';
import { volumeStores } from '../write/image.ts';
import { healthOf, portOf } from './port.ts';
import { needOfRoot, rootFindings } from './root.ts';

export const IN_IMAGE = { artifact: '', path: null, interpreter: null };

/** Turns a command line into argv. Many images have no shell, so `sh -c` is used only if the line needs it. */
export function wordsInImage(line: string): readonly string[] {
  const plain = line.includes('$') ? null : plainWords(line);
  return plain === null || plain.variables.length > 0 ? ['sh', '-c', line] : plain.argv;
}

/** The proposal for a container, as yet without variables or tasks. `dockerfile` is `undefined` for a ready image. */
export function proposeContainer(
  facts: Facts,
  wishes: Wishes,
  target: string,
  run: DeploymentFile | null,
  dockerfile: FoundDockerfile | undefined,
): Proposal {
  const { path = '', context = '', stage, args = [], registries = [], image = null } = dockerfile ?? {};
  const [port, health] = [portOf(run, image), healthOf(facts, wishes, run, image)];
  const { stores, scratch, guesses: volumeGuesses } = proposeVolumes(facts, wishes, target, run, image);

  const given = wishes.start.map((word) => word.replaceAll(/\{(?:endpoint-)?port\}/g, String(port.value)));
  const command = given.length > 0 ? given : declaredCommand(run);
  // An empty entrypoint removes the image's own, so the command takes its place.
  const [entrypoint = [], words] = run?.entrypoint?.length === 0 ? [command, []] : [run?.entrypoint, command];
  const override = {
    value: [...entrypoint, ...words].join(' '),
    where: given.length > 0 ? 'your command' : `${run?.file}`,
  };
  const start = override.value === '' ? image?.command : override;

  const rootNeed = image && needOfRoot(facts, image, start?.value ?? '');
  const root = rootFindings(facts, rootNeed, target);
  const whyChosen = run?.build?.dockerfile === path ? `${run.file} names it` : 'Git tracks it';
  const buildGuesses = [
    declaredFact(
      `${target} is built from ${stage === undefined ? '' : `the stage ${stage} of `}${path}`,
      `${whyChosen}; --builder stack builds without it`,
    ),
    start
      ? declaredFact(`it is started by ${start.value}`, start.where)
      : suspicion(`${target} is started by the command of its base image`, `no CMD in ${path}`),
    ...root.guesses,
  ];

  return {
    kind: 'dockerfile',
    name: target,
    target,
    image: {
      dockerfile: path,
      context,
      ...(stage !== undefined && { stage }),
      args: Object.fromEntries(args),
      ...(entrypoint.length > 0 && { entrypoint }),
      port: port.value,
      // Compose lets a container use the users of its image, so a service from a compose file needs root too.
      ...((rootNeed !== null || image === null || isComposed(run)) && { needsRoot: true }),
      registries,
    },
    steps: [],
    artifacts: [],
    service: { ...IN_IMAGE, ...(scratch.length > 0 && { scratch }) },
    args: words,
    several: null,
    brought: null,
    processes: [],
    health: health.value,
    stores,
    schema: `${target}/1`,
    capabilities: [],
    variables: [],
    open: [],
    singleProcess: false,
    guesses: image === null ? volumeGuesses : [...buildGuesses, ...port.guesses, ...health.guesses, ...volumeGuesses],
    doubts: image === null ? [] : [...root.doubts, ...port.doubts, ...health.doubts],
  };
}

function declaredCommand(run: DeploymentFile | null): readonly string[] {
  if (run?.service !== undefined) return publicWords(run.service.command);
  return run?.start === undefined || run.isNative === true ? [] : wordsInImage(run.start);
}

/** Each volume becomes a store at the same path. */
function proposeVolumes(
  facts: Facts,
  wishes: Wishes,
  target: string,
  run: DeploymentFile | null,
  image: FoundDockerfile['image'],
) {
  const named = [
    ...(image?.volumes ?? []).filter(({ value }) => !TOOL_CACHE.test(value)),
    ...(run?.volumes ?? []).map((value) => ({ value, where: run?.file })),
    ...wishes.stores.flatMap(({ kind, path }) => (kind === 'files' ? { value: path, where: '--state' } : [])),
  ];
  const sources = new Map(
    named.map(({ value, where }) => [posix.resolve(image?.workingDirectory ?? '/', value), where]),
  );

  const all = [...sources.keys()];
  const outermost = all.filter((path) => !all.some((outer) => outer !== path && isWithin(path, outer)));
  const persistent = outermost.filter((path) => !TEMPORARY_VOLUME.test(path));

  // The stores of the repository's own program are named after the last part of their paths.
  const isOwnProgram = image !== null && run?.service?.name === deploymentOf(facts).server?.service?.name;
  const names = isOwnProgram ? persistent.map((path) => `/${posix.basename(path)}`) : persistent;
  const stores = volumeStores(names, isOwnProgram ? [] : [POSTGRES_STORE]).map((store, at) => ({
    ...store,
    id: store.id === POSTGRES_STORE ? `${store.id}-files` : store.id,
    mount: persistent[at] ?? store.mount,
  }));
  return {
    stores,
    scratch: outermost.filter((path) => !persistent.includes(path) && path !== '/tmp'),
    guesses: persistent.map((path) => ({
      ...declaredFact(`all that ${target} writes to ${path} is kept`, `${sources.get(path)} names it`),
      keptPath: path,
    })),
  };
}
