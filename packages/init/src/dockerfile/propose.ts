import { type Answer, answered, declined } from '@idunn/schemas/answer';
import { withAskedVariables } from '../asked.ts';
import { notFollowed } from '../declared/documents.ts';
import { deploymentOf } from '../declared/index.ts';
import type { Facts } from '../facts.ts';
import { frameworksOf, settingsOf } from '../frameworks/index.ts';
import { readVariables } from '../guess/environment.ts';
import { reachedBy } from '../guess/reach.ts';
import { isDatabaseDoubt, serverDoubts } from '../guess/state-signs.ts';
import { withUploads } from '../guess/uploads.ts';
import {
  type AnyProposal,
  type Doubt,
  declaredFact,
  type Guess,
  type Proposal,
  suspicion,
  type Wishes,
} from '../model.ts';
import { decidePostgres, withDatabase } from '../postgres/database.ts';
import { storesOf } from '../stores.ts';
import { databasesOf } from './databases.ts';
import { type Findings, findingsOf, leftOut, unusedStart } from './find.ts';
import { healthOf, portOf } from './port.ts';
import { needOfRoot, rootFindings } from './root.ts';
import { tasksOf, wordsInImage } from './tasks.ts';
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
  const deployment = deploymentOf(facts);
  const { platform, dockerfiles, declared } = deployment;
  const isAsked = wishes.builder === 'dockerfile';
  const ofApp = dockerfiles.filter(({ isOfApp }) => isOfApp);
  const candidates = ofApp.length > 0 || (byStack.ok && !isAsked) ? ofApp : dockerfiles;
  const usable = candidates.filter(({ obstacle }) => obstacle === null);
  const dockerfile = usable[0] ?? candidates[0];
  const ready =
    platform?.image === undefined
      ? ''
      : ` To run the ready image of ${platform.file}, commit a Dockerfile with the line FROM ${platform.image}.`;
  const stack = (guesses: readonly Guess[], doubts: readonly Doubt[] = []): Answer<AnyProposal> => {
    if (!byStack.ok) return byStack;
    const { value } = byStack;
    return answered({
      ...value,
      guesses: [...guesses, ...value.guesses],
      doubts: [
        ...doubts,
        ...value.doubts,
        ...declared.doubts,
        ...unusedStart(declared, value),
        ...leftOut(deployment, 'postgres' in value),
      ],
    });
  };
  const mayUseStack = !isAsked && (byStack.ok || wishes.start.length > 0 || wishes.builder === 'stack');
  if (dockerfile === undefined) {
    const [unusable] = deployment.doubts.filter(({ what }) => what.includes(' is not used: '));
    if (mayUseStack || (!isAsked && unusable === undefined && ready === '')) return stack([]);
    if (unusable !== undefined) return declined('init-unrecognised', unusable.what, unusable.remedy);
    return declined('init-unrecognised', 'Git tracks no Dockerfile here', `Commit a Dockerfile.${ready}`);
  }
  const { path, image, obstacle } = dockerfile;
  if (image === null || (obstacle !== null && !isAsked)) {
    const remedy = `To use a Dockerfile, commit one that builds the app for a server.${ready}`;
    if (mayUseStack) return stack([], [{ what: `${obstacle}, so the app is not built as an image`, remedy }]);
    return declined('init-unrecognised', obstacle ?? '', `${remedy} Or do without: idunn init --builder stack.`);
  }
  const { socket = 'its socket', answers = false } = facts.engine ?? {};
  const [, against] = (
    [
      [wishes.builder === 'stack', 'you said --builder stack'],
      [wishes.start.length > 0, 'you gave a start command'],
      [wishes.embedded, 'you said --embedded'],
    ] as const
  ).find(([holds]) => holds) ?? [false, null];
  if (against !== null && !isAsked) {
    return stack([declaredFact(`${path} is not used`, `${against}; --builder dockerfile uses it`)]);
  }
  if (!answers && byStack.ok && !isAsked) {
    const what = `${path} is not used, as no container engine answers at ${socket}: this recipe is a translation of it`;
    const remedy =
      'With Docker or Podman, the app is built exactly as declared. Install one ' +
      '(apt-get install docker.io, as root), and run idunn init --overwrite.';
    return stack([], [{ what, remedy }]);
  }
  const proposal = proposeImage(reachedBy(facts, []), wishes, target, findingsOf(deployment, dockerfile, image));
  const rivals = usable
    .slice(1)
    .filter((one) => one.image?.ports.length)
    .map((one) => one.path);
  const why = byStack.ok ? '' : `, and the app cannot be built without one: ${byStack.refusal.reason}`;
  const doubts = [
    !answers && { what: `no container engine answers at ${socket}${why}`, remedy: START_ENGINE },
    obstacle !== null && { what: obstacle, remedy: `Correct it before the first deployment.${ready}` },
    platform !== null &&
      platform.laptop === undefined &&
      deployment.files.some(({ file }) => file === 'Procfile') &&
      notFollowed(`beside ${platform.file}, Procfile`),
    rivals.length > 0 &&
      path !== (platform?.build?.dockerfile ?? 'Dockerfile') && {
        what: `is ${path} the Dockerfile of the app? It was taken, and not ${rivals.join(', ')}`,
        remedy: 'To build another one, correct image in the recipe.',
      },
  ].filter((one) => one !== false);
  const left = [...deployment.doubts, ...leftOut(deployment, proposal.postgres !== undefined)];
  return answered({ ...proposal, doubts: [...doubts, ...proposal.doubts, ...left] });
}

function proposeImage(facts: Facts, wishes: Wishes, target: string, found: Findings): Proposal {
  const { dockerfile, image, service } = found;
  const { context, stage, args, registries } = dockerfile;
  const decided = decidePostgres(facts, wishes, settledVariables(found));
  const settings = settingsOf(frameworksOf(facts), facts, { ...decided, builder: 'dockerfile' });
  const { postgres } = settings;
  const asked = readVariables(facts);
  const usual = withUploads(facts, storesOf(facts, settings, asked, target), []).stores;
  const known = { found, image, settings, readVariables: asked, stores: usual };
  const databases = databasesOf(known);
  const [port, health] = [portOf(found, image), healthOf(facts, wishes, known)];
  const volumes = volumesOf(facts, wishes, known, databases.value.stores);
  const variables = variablesOf(known, databases.value.variables);
  const { stores, scratch } = volumes.value;
  const own = service?.isNative === true ? undefined : service?.start;
  const words = wishes.start.length > 0 ? wishes.start : own === undefined ? [] : wordsInImage(own);
  const { entrypoint } = service ?? {};
  const start =
    words.length > 0 || entrypoint
      ? {
          value: [...(entrypoint ?? []), ...words].join(' '),
          where: wishes.start.length > 0 ? 'your command' : service?.file,
        }
      : (image.command ?? { value: 'the command of its base image', where: `no CMD in ${dockerfile.path}` });
  const isUnstarted = words.length === 0 && !entrypoint && image.command === null;
  const chosen = service?.build?.dockerfile === dockerfile.path ? `${service.file} names it` : 'Git tracks it';
  const ofRoot = needOfRoot(facts, image, start.value);
  const guesses: Guess[] = [
    declaredFact(
      `it is built from ${stage === undefined ? '' : `the stage ${stage} of `}${dockerfile.path}`,
      `${chosen}; --builder stack builds without it`,
    ),
    (isUnstarted ? suspicion : declaredFact)(`it is started by ${start.value}`, start.where ?? ''),
  ];
  const hasServer = postgres !== null || wishes.hasServer === true;
  const hasState = stores.length > 0 || hasServer;
  const servers = serverDoubts(facts, stores, postgres !== null, settings.doubts);
  const isElsewhere = !hasServer && [...servers, ...settings.doubts].some(isDatabaseDoubt);
  const tasks = tasksOf(facts, known, start.value, hasState && !isElsewhere);
  const parts = [rootFindings(facts, ofRoot, target), port, health, databases, volumes, variables];
  const proposal: Proposal = {
    kind: 'dockerfile',
    name: target,
    target,
    image: {
      dockerfile: dockerfile.path,
      context,
      ...(stage === undefined ? {} : { stage }),
      args: Object.fromEntries(args),
      ...(entrypoint?.length ? { entrypoint } : {}),
      port: port.value,
      ...(ofRoot !== null && { needsRoot: true }),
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
      ...servers,
      ...stateDoubts(hasState, wishes),
      ...settings.doubts,
      ...tasks.doubts,
    ],
  };
  return withAskedVariables(facts, withDatabase(proposal, postgres, wishes), wishes, image.environment);
}

function stateDoubts(hasState: boolean, wishes: Wishes): readonly Doubt[] {
  const remedy =
    'If it keeps data in files, name their directory: by VOLUME, or from WORKDIR by --state files:DIRECTORY.';
  if (wishes.stores.some(({ kind }) => kind === 'sqlite')) {
    return [{ what: '--state sqlite:FILE is not used: an image keeps whole directories', remedy }];
  }
  return hasState ? [] : [{ what: 'no volume is named, so all that it writes is lost at each start', remedy }];
}
