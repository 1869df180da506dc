import { MARKS } from '@idunn/kernel/messages';
import { type Answer, answered, declined } from '@idunn/schemas/answer';
import { generatedSecret } from '../asked.ts';
import { memberOf, withTasks } from '../compose/member.ts';
import { tasksBeside } from '../compose/roles.ts';
import type { Described } from '../declared/described.ts';
import { developmentDoubts } from '../declared/development.ts';
import type { FoundDockerfile } from '../declared/dockerfile.ts';
import { notFollowed } from '../declared/documents.ts';
import { linesOf } from '../declared/entry.ts';
import { deploymentOf, type ExistingDeployment, merged, serverOf } from '../declared/index.ts';
import type { DeclaredDeployment } from '../declared/model.ts';
import { fileBehind } from '../declared/shell.ts';
import type { Facts } from '../facts.ts';
import { frameworksOf, settingsOf } from '../frameworks/index.ts';
import { guessProcesses, guessReleaseCommand, says } from '../guess/processes.ts';
import { reachedBy } from '../guess/reach.ts';
import { START_DEFAULTS, type Started } from '../guess/started.ts';
import { isDatabaseDoubt, serverDoubts } from '../guess/state-signs.ts';
import { type AnyProposal, type Doubt, declaredFact, type Guess, type Proposal, type Wishes } from '../model.ts';
import { isVariableName } from '../names.ts';
import { decidePostgres, withDatabase } from '../postgres/database.ts';
import { IN_IMAGE, proposeContainer, wordsInImage } from './container.ts';
import { withQuestions } from './questions.ts';

const RUNS_PROCFILE = /\b(?:Procfile|foreman|honcho|overmind|hivemind|goreman)\b/;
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
  const wantsDockerfile = wishes.builder === 'dockerfile';
  const appDockerfiles = dockerfiles.filter(({ isOfApp }) => isOfApp);
  // Other Dockerfiles count only if the app has none, and the stack fails or the user asked for a Dockerfile.
  const candidates = appDockerfiles.length > 0 || (byStack.ok && !wantsDockerfile) ? appDockerfiles : dockerfiles;
  const usable = candidates.filter(({ obstacle }) => obstacle === null);
  const dockerfile = usable[0] ?? candidates[0];

  const useStack = (guesses: readonly Guess[], doubts: readonly Doubt[] = []): Answer<AnyProposal> => {
    if (!byStack.ok) return byStack;
    const { value } = byStack;
    return answered({
      ...value,
      guesses: [...guesses, ...value.guesses],
      doubts: [
        ...doubts,
        ...value.doubts,
        ...declared.doubts,
        ...(value.kind === 'static' ? [] : developmentDoubts(value)),
        ...otherServices(deployment, 'postgres' in value),
      ],
    });
  };

  const mayUseStack = !wantsDockerfile && (byStack.ok || wishes.start.length > 0 || wishes.builder === 'stack');
  if (dockerfile === undefined) {
    const [unusable] = deployment.doubts.filter(({ about }) => about?.unusableFile !== undefined);
    if (mayUseStack || (!wantsDockerfile && unusable === undefined)) return useStack([]);
    if (unusable !== undefined) return declined('init-unrecognised', unusable.what, unusable.remedy);
    return declined('init-unrecognised', 'Git tracks no Dockerfile here', `Commit a Dockerfile.`);
  }

  const { path, image, obstacle } = dockerfile;
  if (image === null || (obstacle !== null && !wantsDockerfile)) {
    const remedy = `To use a Dockerfile, commit one that builds the app for a server.`;
    if (mayUseStack) return useStack([], [{ what: `${obstacle}, so the app is not built as an image`, remedy }]);
    return declined('init-unrecognised', obstacle ?? '', `${remedy} Or do without: idunn init --builder stack.`);
  }

  const { socket = 'its socket', answers = false } = facts.engine ?? {};
  const [, reasonAgainst] = (
    [
      [wishes.builder === 'stack', 'you said --builder stack'],
      [wishes.start.length > 0, 'you gave a start command'],
      [wishes.embedded, 'you said --embedded'],
    ] as const
  ).find(([applies]) => applies) ?? [false, null];
  if (reasonAgainst !== null && !wantsDockerfile) {
    return useStack([declaredFact(`${path} is not used`, `${reasonAgainst}; --builder dockerfile uses it`)]);
  }
  if (!answers && byStack.ok && !wantsDockerfile) {
    const what = `${path} is not used, as no container engine answers at ${socket}: this recipe is a translation of it`;
    const remedy =
      'With Docker or Podman, the app is built exactly as declared. Install one ' +
      '(apt-get install docker.io, as root), and run idunn init --overwrite.';
    return useStack([], [{ what, remedy }]);
  }

  const proposal = proposeImage(reachedBy(facts, []), wishes, target, dockerfile, image);
  const rivals = usable
    .slice(1)
    .filter((rival) => rival.image?.ports.length)
    .map((rival) => rival.path);
  const why = byStack.ok ? '' : `, and the app cannot be built without one: ${byStack.refusal.reason}`;
  const doubts = [
    !answers && { what: `no container engine answers at ${socket}${why}`, remedy: START_ENGINE },
    obstacle !== null && { what: obstacle, remedy: `Correct it before the first deployment.` },
    deployment.server !== null &&
      deployment.files.some(({ file }) => file === 'Procfile') &&
      notFollowed(`beside ${deployment.server.file}, Procfile`),
    rivals.length > 0 &&
      path !== (platform?.build?.dockerfile ?? 'Dockerfile') && {
        what: `is ${path} the Dockerfile of the app? It was taken, and not ${rivals.join(', ')}`,
        remedy: 'To build another one, correct image in the recipe.',
      },
  ].filter((doubt) => doubt !== false);
  const deploymentDoubts = [...deployment.doubts, ...otherServices(deployment, proposal.postgres !== undefined)];
  return answered({ ...proposal, doubts: [...doubts, ...proposal.doubts, ...deploymentDoubts] });
}

/** Warns of the other services in the deployment files, which Idunn does not run unless their file is translated. */
const otherServices = ({ platform, files }: ExistingDeployment, hasPostgres: boolean): readonly Doubt[] =>
  [...new Set([platform ?? [], files].flat())].flatMap(({ file, others = [] }) => {
    const notRun = others.filter(({ image }) => !hasPostgres || serverOf(image) !== 'postgres');
    const names = notRun.map(({ name, image }) => `${name} (${image})`).join(', ');
    const what = `${file} also has ${names}, which Idunn does not run`;
    const remedy = 'Run those that the app needs yourself, and give it their addresses with idunn env set.';
    return notRun.length === 0 ? [] : { what, remedy, about: { servicesOf: file } };
  });

/** The app's image as a service without parts. */
function proposeImage(facts: Facts, wishes: Wishes, target: string, dockerfile: FoundDockerfile, image: Described) {
  const { server, files } = deploymentOf(facts);
  // If a deployment file says how the image is run, a Procfile belongs to another deployment and is ignored.
  const runFiles = server === null ? files.filter(({ file }) => file === 'app.json' || file === 'Procfile') : [server];
  const declared = merged(runFiles);
  const run = server ?? runFiles.find(({ file }) => file === 'app.json') ?? null;
  const container = proposeContainer(facts, wishes, target, run, dockerfile);

  const variables = declared.variables.flatMap(({ name, value, where, isGenerated }) => {
    if (isGenerated) return generatedSecret(name, MARKS.carried + where);
    return value === null || !isVariableName(name) ? [] : { name, value, why: MARKS.carried + where };
  });
  const asked = declared.variables
    .filter(({ value, isRequired, isGenerated }) => value === null && isRequired && !isGenerated)
    .map(({ name, where, isSecret }) => ({ name, why: `${where} requires it`, isSecret }));

  // Idunn chooses the login on a declared server, and the code shows which variables take it.
  const decided = decidePostgres(facts, { ...wishes, builder: 'dockerfile' }, []);
  const { postgres } = settingsOf(frameworksOf(facts), facts, decided);
  const servers = serverDoubts(facts, container.stores, postgres !== null, []);
  const doubts = [...container.doubts, ...servers];
  const withServer = withDatabase({ ...container, variables, asked, doubts }, postgres, wishes);
  const hasServer = postgres !== null || wishes.hasServer === true;
  const hasState = hasServer || (container.stores.length > 0 && !servers.some(isDatabaseDoubt));

  const { project, service } = server ?? {};
  const member =
    project && service && memberOf([service, ...tasksBeside(service, project.services)], project, facts, target, true);
  const complete = member
    ? withTasks(withServer, member, hasState)
    : withCommands(facts, withServer, declared, image, hasState);
  return withQuestions(
    facts,
    { ...complete, doubts: [...developmentDoubts(complete, image), ...complete.doubts] },
    wishes,
    image,
  );
}

/** Adds the workers and the release command that a Procfile or a platform's file has as shell lines. */
function withCommands(
  facts: Facts,
  proposal: Proposal,
  { processes, releaseCommand: line }: Pick<DeclaredDeployment, 'processes' | 'releaseCommand'>,
  image: Described,
  hasState: boolean,
): Proposal {
  const inImage = (command: string): Started => ({
    ...START_DEFAULTS,
    service: IN_IMAGE,
    args: wordsInImage(command),
    language: null,
  });
  const start = image.command?.value ?? '';
  const startText = [
    start,
    ...start
      .split(' ')
      .flatMap((word) => fileBehind(facts, word) ?? [])
      .flatMap(linesOf),
  ].join('\n');

  // A worker that the image's own command already starts gets no process, or it would run twice.
  const workers = processes.filter(
    ({ value, where }) => !startText.includes(value) && !(where === 'Procfile' && RUNS_PROCFILE.test(startText)),
  );
  const guessed = guessProcesses(facts, inImage(start), workers, ({ value }) => inImage(value));

  const declaredRelease = line && { started: inImage(line.value), because: says('release', line) };
  const { releaseCommand, guesses, doubts } = guessReleaseCommand(facts, declaredRelease, hasState);
  // A platform's command replaces only CMD, so the entrypoint still runs. A Procfile's line is the whole command.
  const { server } = deploymentOf(facts);
  const entry = server !== null && server.isNative !== true && image.entrypoint !== null && { usesEntrypoint: true };
  return {
    ...proposal,
    processes: guessed.processes.map((worker) => ({ ...worker, ...entry })),
    ...(releaseCommand && { releaseCommand: { ...releaseCommand, ...entry } }),
    guesses: [...proposal.guesses, ...guesses, ...guessed.guesses],
    doubts: [...proposal.doubts, ...doubts, ...guessed.doubts],
  };
}
