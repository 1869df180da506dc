import { posix } from 'node:path';
import { imageLines } from '../dockerfile/write.ts';
import { onlyMigrates } from '../guess/only-migrates.ts';
import {
  type AnyProposal,
  type BuildStep,
  type Packaged,
  type Proposal,
  type ProposedProcess,
  type ProposedSite,
  protocolOf,
} from '../model.ts';
import { comment, guessLine, listOf, paragraphs, quoted } from './toml.ts';

/** The recipe's path, relative to the program's directory. */
export const RECIPE = 'deployment/idunn/recipe.toml';

const HEALTH: Readonly<Record<Proposal['health']['kind'], string>> = {
  idunn: 'It uses the SDK and reports its own health; the path answers 2xx while it is healthy.',
  http: 'Probed repeatedly while it runs. Only 200 is healthy; one bad answer does not make it unhealthy.',
  command: "Run repeatedly in its container, with Docker's default timeout. Exit code 0 is healthy.",
  process: 'Without a port, Idunn sees only that it runs. To check more, use kind = "command" with an argv.',
  tcp: 'Probed repeatedly while it runs. One refused connection does not make it unhealthy.',
};

/**
 * Renders the recipe of a proposal, with comments that explain each line. `prefix` is the program's directory, relative
 * to the repository root.
 */
export function recipeText(proposal: AnyProposal, prefix: string): string {
  const { target, steps, artifacts } = proposal;
  const at = (path: string): string => posix.join(prefix === '' ? '.' : prefix, path);
  const programs = [...new Set(steps.map(({ argv }) => argv[0]))];
  const variables = Object.keys(proposal.buildVariables ?? {});
  return paragraphs([
    comment(
      `How ${target} is built and what it needs. The operator's binding must grant each need.\nWritten by idunn ` +
        'init from what it found here: read it, correct it, commit it. All fields: docs/reference/recipe.md.',
    ),
    `schema = "idunn.recipe/v1"\n# The name in every command: idunn up ${target}.\ntarget = ${quoted(target)}`,
    proposal.tools === undefined
      ? null
      : [
          `# Idunn installs these. For their security updates, run idunn up ${target} --update-tools.`,
          '[tools]',
          ...Object.entries(proposal.tools).map(([name, version]) => `${name} = ${quoted(version)}`),
        ].join('\n'),
    programs.length === 0
      ? null
      : `${comment('What the steps need from the binding.')}\n` +
        `[runner.build]\nprograms = ${listOf(programs)}` +
        (variables.length === 0 ? '' : `\nenvironment = ${listOf(variables)}`),
    steps.length === 0 && artifacts.length > 0
      ? comment('No [[step]]: the committed files are used as they are.')
      : null,
    ...steps.map((step) => stepText(step, prefix)),
    artifacts.length === 0 ? null : comment('What goes into the read-only release after the build steps.'),
    ...artifacts.map(
      ({ id, path, kind }) => `[[artifact]]\nid = ${quoted(id)}\npath = ${quoted(at(path))}\nkind = ${quoted(kind)}`,
    ),
    ...(proposal.kind === 'static' ? [siteText(proposal)] : serviceText(proposal, prefix)),
  ]);
}

const siteText = ({ fallback }: ProposedSite): string =>
  [
    '# No process is started: the files of this artifact are served.',
    '[static_release]',
    'artifact = "site"',
    ...(fallback === null
      ? []
      : ['# Answers a browser that opens a path without a file.', `fallback = ${quoted(fallback)}`]),
  ].join('\n');

function serviceText(proposal: Proposal, prefix: string): readonly (string | null)[] {
  const { service, args, health, stores, postgres, schema, capabilities } = proposal;
  const variables = [...proposal.variables, ...(proposal.asked ?? [])];
  return [
    [
      '# How it is started. There is no shell: arguments are passed as written.',
      ...guessLine(proposal.untried),
      '[service]',
      ...(proposal.image ? imageLines(proposal.image, prefix) : [`artifact = ${quoted(service.artifact)}`]),
      ...(service.path === null ? [] : [`path = ${quoted(service.path)}`]),
      ...(service.cwd === undefined ? [] : [`cwd = ${quoted(service.cwd)}`]),
      ...(service.interpreter === null
        ? []
        : ['# The binding gives its path on the machine.', `interpreter = ${quoted(service.interpreter)}`]),
      ...(service.interpreterArgs === undefined
        ? []
        : ["# The interpreter's arguments, before the file.", `interpreter_args = ${listOf(service.interpreterArgs)}`]),
      ...(service.module === undefined
        ? []
        : ['# Passed to the interpreter in place of the file.', `module = ${quoted(service.module)}`]),
      ...(args.length === 0
        ? []
        : [
            "# The program's arguments. Idunn fills in each { slot = … } placeholder at the start.",
            `args = ${listOf(args)}`,
          ]),
      ...(variables.length === 0
        ? []
        : [
            '# Variables that the binding must give a value to.',
            `required_environment = ${listOf(variables.map(({ name }) => name))}`,
          ]),
      ...(service.scratch === undefined
        ? []
        : [
            '# Writable directories; their files vanish with the process.',
            ...guessLine(service.scratchGuess),
            `scratch = ${listOf(service.scratch)}`,
          ]),
      '# A private port for each start, and one stable route that is moved from build to build.',
      `protocol = "${protocolOf(health)}"`,
      'routed = true',
    ].join('\n'),
    service.becomes === undefined ? null : becomesText(service.becomes, 'service'),
    ...proposal.processes.flatMap((one) => [
      processText(one),
      one.program.becomes === undefined ? null : becomesText(one.program.becomes, 'process'),
    ]),
    [
      `# ${HEALTH[health.kind]}`,
      '[health]',
      `kind = ${quoted(health.kind)}`,
      ...('path' in health ? [`path = ${quoted(health.path)}`] : []),
      ...('argv' in health ? [`argv = ${listOf(health.argv)}`, 'timeout_ms = 30000'] : []),
      ...('status' in health ? ['# These answers are healthy, too.', `status = [${health.status.join(', ')}]`] : []),
      ...('host' in health ? [`host = ${quoted(health.host)}`] : []),
      '# Without a good check for this long, it counts as hung.',
      'freshness_ms = 90_000',
    ].join('\n'),
    stores.length === 0 && postgres === undefined
      ? comment('No [state]: nothing that it writes is kept.')
      : [
          '# Persistent state. Change the schema name when an older build can no longer open it.',
          '[state]',
          `schema = ${quoted(schema)}`,
          ...(postgres === undefined
            ? []
            : ['', '[[state.store]]', `id = ${quoted(postgres.id)}`, 'kind = "postgres"']),
          ...stores.flatMap(({ id, kind, path, mount, guess }) => [
            '',
            ...guessLine(guess),
            `[[state.store]]`,
            `id = ${quoted(id)}`,
            `kind = ${quoted(kind)}`,
            '# Relative to the data directory, state.root in the binding.',
            `path = ${quoted(path)}`,
            ...(mount === undefined
              ? []
              : ['# Where the program finds it among its files.', `mount = ${quoted(mount)}`]),
          ]),
        ].join('\n'),
    proposal.migrations === 'django' ? DJANGO_MIGRATION : null,
    proposal.releaseCommand === undefined ? null : releaseCommandText(proposal.releaseCommand),
    ...capabilities.map(({ name, schema: of }) => `[[capability]]\nname = ${quoted(name)}\nschema = ${quoted(of)}`),
  ];
}

export const DJANGO_MIGRATION = `# Runs for every new release: first on a copy, then after a backup.
[[migration]]
path = "manage.py"
interpreter = "python3"
args = ["migrate", "--noinput"]`;

const RELEASE_COMMAND =
  '# Runs in every deployment: first on a copy of the state, then on the state.\n[release_command]';

const SKIP =
  '# If it changes nothing on the copy, it does not run on the state.\n' +
  '# Delete the next line if you add a backfill: rows written after the copy would miss it.\nskip_if_unchanged = true';

const releaseCommandText = (command: Omit<ProposedProcess, 'id'>): string =>
  [RELEASE_COMMAND, ...programLines(command), ...(onlyMigrates(command) ? [SKIP] : [])].join('\n');

/**
 * Removes the parts that must not run as root from a recipe that `init` wrote. Used for a check before the program's
 * user exists.
 */
export const withoutMigrations = (recipe: string): string =>
  recipe
    .split('\n\n')
    .filter((part) => part.trimEnd() !== DJANGO_MIGRATION && !part.startsWith(RELEASE_COMMAND))
    .join('\n\n');

/** The workers and the release command of a ready image. */
export const tasksText = ({ processes, releaseCommand }: Proposal): readonly string[] => [
  ...processes.map(processText),
  ...(releaseCommand ? [releaseCommandText(releaseCommand)] : []),
];

const processText = (process: ProposedProcess): string =>
  [
    '# Runs beside the service, with its environment and state, and is restarted when it ends.',
    '[[process]]',
    `id = ${quoted(process.id)}`,
    ...programLines(process),
  ].join('\n');

const programLines = ({
  program: { path, interpreter, interpreterArgs, module },
  args,
  usesEntrypoint,
}: Omit<ProposedProcess, 'id'>): readonly string[] => [
  ...(path === null ? [] : [`path = ${quoted(path)}`]),
  ...(interpreter === null ? [] : [`interpreter = ${quoted(interpreter)}`]),
  ...(interpreterArgs === undefined ? [] : [`interpreter_args = ${listOf(interpreterArgs)}`]),
  ...(module === undefined ? [] : [`module = ${quoted(module)}`]),
  ...(args.length === 0 ? [] : [`args = ${listOf(args)}`]),
  ...(usesEntrypoint === true ? ['use_entrypoint = true'] : []),
];

const becomesText = ({ path, interpreter, module }: Packaged, table: 'service' | 'process'): string =>
  [
    '# The program that the script executes with exec. Idunn verifies that this program runs.',
    `[${table}.becomes]`,
    ...(path === null ? [] : [`path = ${quoted(path)}`]),
    ...(interpreter === null ? [] : [`interpreter = ${quoted(interpreter)}`]),
    ...(module === undefined ? [] : [`module = ${quoted(module)}`]),
  ].join('\n');

const stepText = (
  { id, stage, argv, cwd = '.', timeoutMs, cache, cacheDirectories }: BuildStep,
  prefix: string,
): string =>
  [
    ...(stage === 'test' ? ['# A failed step aborts the deployment; the running build is not affected.'] : []),
    '[[step]]',
    `id = ${quoted(id)}`,
    ...(stage === 'test' ? ['stage = "test"'] : []),
    'profile = "build"',
    `argv = ${listOf(argv)}`,
    ...(posix.join(prefix, cwd) === '.' ? [] : [`cwd = ${quoted(posix.join(prefix, cwd))}`]),
    `timeout_ms = ${timeoutMs}`,
    ...(cacheDirectories
      ? [`cache_directories = ${listOf(cacheDirectories.map((path) => posix.join(prefix, path)))}`]
      : []),
    ...(cache === undefined
      ? []
      : [
          '# The step sees only these inputs, and its outputs are reused until one changes. If it comes to need other',
          '# files (a postinstall script, a local package), add them here or delete both lines.',
          `cache.inputs = ${listOf(cache.inputs.map((path) => posix.join(prefix, path)))}`,
          `cache.outputs = ${listOf(cache.outputs.map((path) => posix.join(prefix, path)))}`,
        ]),
  ].join('\n');
