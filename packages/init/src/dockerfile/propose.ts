import { posix } from 'node:path';
import { DockerfileFault, originsOf, readDockerfile } from '@idunn/kernel/dockerfile';
import { type Answer, answered, declined } from '@idunn/schemas/answer';
import type { Facts } from '../facts.ts';
import { frameworksOf, settingsOf } from '../frameworks/index.ts';
import { readVariables } from '../guess/environment.ts';
import { serverDoubt, serverSigns } from '../guess/state-signs.ts';
import { withWrittenDirectories } from '../guess/written-directories.ts';
import { type AnyProposal, type Doubt, declaredFact, type Guess, type Proposal, type Wishes } from '../model.ts';
import { decidePostgres, withDatabase } from '../postgres/database.ts';
import { storesOf } from '../stores.ts';
import { databasesOf } from './databases.ts';
import { describe } from './described.ts';
import { composeDoubts, type Findings, findDockerfile, namesOf } from './find.ts';
import { healthOf, portOf } from './port.ts';
import { tasksOf } from './tasks.ts';
import { settledVariables, variablesOf } from './variables.ts';
import { volumesOf } from './volumes.ts';

const START_ENGINE =
  'Start Podman (systemctl enable --now podman.socket) or Docker, or name its socket as containers.socket in ' +
  'fleet.toml.\nA server that has neither needs one first: apt-get install docker.io, as root.';

/**
 * Proposes the Dockerfile if a container engine responds and no option requires the stack. Otherwise uses `byStack`.
 * The proposal says which it chose.
 */
export function chooseBuilder(
  facts: Facts,
  wishes: Wishes,
  target: string,
  byStack: Answer<AnyProposal>,
): Answer<AnyProposal> {
  const found = findDockerfile(facts);
  const { dockerfile, composeFile, others } = found;
  const stack = (guesses: readonly Guess[]): Answer<AnyProposal> => {
    if (!byStack.ok) return byStack;
    const { value } = byStack;
    return answered({
      ...value,
      guesses: [...guesses, ...value.guesses],
      doubts: [...value.doubts, ...composeDoubts(found, 'postgres' in value)],
    });
  };
  if (dockerfile === null) {
    if (wishes.builder !== 'dockerfile' && (byStack.ok || composeFile === null || wishes.start.length > 0))
      return stack([]);
    const named = `${composeFile} builds no service from a Dockerfile that Git tracks here; it has ${namesOf(others)}`;
    const reason = others.length > 0 ? named : (found.doubts[0]?.what ?? 'Git tracks no Dockerfile here');
    const line = `FROM ${others.find(({ image }) => image !== undefined)?.image ?? 'IMAGE'}`;
    return declined('init-unrecognised', reason, `Commit a Dockerfile. For a finished image, ${line} and EXPOSE do.`);
  }
  const { socket = 'its socket', answers = false } = facts.engine ?? {};
  const [, against] = (
    [
      [wishes.builder === 'stack', 'you said --builder stack'],
      [wishes.start.length > 0, 'you gave a start command'],
      [wishes.embedded, 'you said --embedded'],
      [!answers && byStack.ok, `no container engine answers at ${socket}`],
    ] as const
  ).find(([holds]) => holds) ?? [false, null];
  if (against !== null && wishes.builder !== 'dockerfile') {
    return stack([declaredFact(`${dockerfile.path} is not used`, `${against}; --builder dockerfile uses it`)]);
  }
  try {
    const proposal = proposeImage(facts, wishes, target, { ...found, dockerfile });
    const silent: Doubt = { what: `no container engine answers at ${socket}`, remedy: START_ENGINE };
    return answered({ ...proposal, doubts: [...(answers ? [] : [silent]), ...proposal.doubts] });
  } catch (error) {
    if (!(error instanceof DockerfileFault)) throw error;
    const remedy = 'Correct that line and commit it, or do without the Dockerfile: idunn init --builder stack.';
    return declined('init-unrecognised', `${dockerfile.path}:${error.line}: ${error.message}`, remedy);
  }
}

function proposeImage(
  facts: Facts,
  wishes: Wishes,
  target: string,
  found: Findings & { readonly dockerfile: NonNullable<Findings['dockerfile']> },
): Proposal {
  const { dockerfile, service, composeFile } = found;
  const { context = '.', target: stage, args: given = [] } = service?.build ?? {};
  const args = new Map([...given].flatMap(([name, value]) => (value === null ? [] : [[name, value] as const])));
  const read = readDockerfile(dockerfile.text, { stage, args, architecture: process.arch });
  const image = describe(read, dockerfile.path, args);
  const decided = decidePostgres(facts, wishes, settledVariables(found, image));
  const settings = settingsOf(frameworksOf(facts), facts, { ...decided, builder: 'dockerfile' });
  const { postgres } = settings;
  const asked = readVariables(facts);
  const usual = { stores: storesOf(facts, settings, asked, target).stores, scratch: [] };
  const known = {
    found,
    image,
    settings,
    readVariables: asked,
    stores: withWrittenDirectories(facts, usual, true).stores,
  };
  const databases = databasesOf(known);
  const [port, health] = [portOf(found, image), healthOf(facts, wishes, known)];
  const volumes = volumesOf(facts, wishes, known, databases.value.stores);
  const variables = variablesOf(known, databases.value.variables);
  const { stores, scratch } = volumes.value;
  const registries = [...new Set(originsOf(read).flatMap((one) => (one.kind === 'image' ? one.image.registry : [])))];
  const words = wishes.start.length > 0 ? wishes.start : (service?.command ?? []);
  const { entrypoint } = service ?? {};
  const start =
    words.length > 0 || entrypoint
      ? {
          value: [...(entrypoint ?? []), ...words].join(' '),
          where: wishes.start.length > 0 ? 'your command' : composeFile,
        }
      : (image.command ?? { value: 'the command of its base image', where: `no CMD in ${dockerfile.path}` });
  const chosen = service === null ? 'Git tracks it' : `${composeFile} builds its service ${service.name} so`;
  const guesses: Guess[] = [
    declaredFact(`it is built from ${dockerfile.path}`, `${chosen}; --builder stack builds without it`),
    declaredFact(`it is started by ${start.value}`, start.where ?? ''),
  ];
  const hasState = stores.length > 0 || postgres !== null;
  const tasks = tasksOf(facts, known, start.value, hasState);
  const parts = [port, health, databases, volumes, variables];
  const proposal: Proposal = {
    asked: [],
    kind: 'dockerfile',
    name: target,
    target,
    image: {
      dockerfile: dockerfile.path,
      context: posix.join(context, '.'),
      ...(stage === undefined ? {} : { stage }),
      args: Object.fromEntries(args),
      ...(entrypoint?.length ? { entrypoint } : {}),
      port: port.value,
      registries,
    },
    steps: [],
    artifacts: [],
    service: { artifact: '', path: null, interpreter: null, ...(scratch.length === 0 ? {} : { scratch }) },
    args: words.map((word) => word.replaceAll(/\{(?:endpoint-)?port\}/g, String(port.value))),
    several: null,
    brought: null,
    ...tasks,
    health: health.value,
    stores,
    schema: `${target}/1`,
    capabilities: [],
    ...variables.value,
    singleProcess: false,
    guesses: [...guesses, ...parts.flatMap((part) => part.guesses), ...tasks.guesses],
    doubts: [
      ...parts.flatMap((part) => part.doubts),
      ...stateDoubts(hasState, wishes),
      ...settings.doubts,
      ...(settings.knowsState ? [] : serverSigns(facts).map(serverDoubt)),
      ...tasks.doubts,
      ...composeDoubts(found, postgres !== null),
    ],
  };
  return withDatabase(proposal, postgres, wishes);
}

function stateDoubts(hasState: boolean, wishes: Wishes): readonly Doubt[] {
  const remedy =
    'If it keeps data in files, name their directory: by VOLUME, or from WORKDIR by --state files:DIRECTORY.';
  if (wishes.stores.some(({ kind }) => kind === 'sqlite')) {
    return [{ what: '--state sqlite:FILE is not used: an image keeps whole directories', remedy }];
  }
  return hasState ? [] : [{ what: 'no volume is named, so all that it writes is lost at each start', remedy }];
}
