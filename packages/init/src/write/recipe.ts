import { posix } from 'node:path';
import { quoted } from '@idunn/config/toml';
import { MARKS } from '@idunn/kernel/messages';
import { imageLines } from '../dockerfile/write.ts';
import { onlyMigrates } from '../guess/only-migrates.ts';
import { stepIn } from '../guess/subfolder.ts';
import {
  type AnyProposal,
  type BuildStep,
  type Packaged,
  type Proposal,
  type ProposedProcess,
  type ProposedService,
  type ProposedSite,
  protocolOf,
} from '../model.ts';
import { comment, guessLine, lines, paragraphs, setting } from './toml.ts';

/** The recipe's path, relative to the program's directory. */
export const RECIPE = 'deployment/idunn/recipe.toml';

const RUNNER = '# What the steps need from the binding.\n[runner.build]';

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
      `How ${target} is built and what it needs. The operator's binding must grant each need.\n` +
        `${MARKS.generatedByInit} from what it found here: read it, correct it, commit it. ` +
        'All fields: docs/reference/recipe.md.',
    ),
    `schema = "idunn.recipe/v1"\n# The name in every command: idunn up ${target}.\ntarget = ${quoted(target)}`,
    proposal.tools === undefined
      ? null
      : lines(
          `# Idunn installs these. For their security updates, run idunn up ${target} --update-tools.`,
          '[tools]',
          ...Object.entries(proposal.tools).map(([name, version]) => setting(name, version)),
        ),
    programs.length === 0 ? null : lines(RUNNER, setting('programs', programs), setting('environment', variables)),
    steps.length === 0 && artifacts.length > 0
      ? comment('No [[step]]: the committed files are used as they are.')
      : null,
    ...steps.map((step) => stepText(stepIn(prefix, step))),
    artifacts.length === 0 ? null : comment('What goes into the read-only release after the build steps.'),
    ...artifacts.map(
      ({ id, path, kind }) => `[[artifact]]\nid = ${quoted(id)}\npath = ${quoted(at(path))}\nkind = ${quoted(kind)}`,
    ),
    ...(proposal.kind === 'static' ? [siteText(proposal)] : serviceText(proposal, prefix)),
  ]);
}

const siteText = ({ fallback }: ProposedSite): string =>
  lines(
    '# No process is started: the files of this artifact are served.',
    '[static_release]',
    'artifact = "site"',
    setting('fallback', fallback, 'Answers a browser that opens a path without a file.'),
  );

function serviceText(proposal: Proposal, prefix: string): readonly (string | null)[] {
  const { service, args, health, stores, postgres, schema, capabilities } = proposal;
  const variables = [...proposal.variables, ...(proposal.asked ?? [])].map(({ name }) => name);
  return [
    lines(
      '# How it is started. There is no shell: arguments are passed as written.',
      ...guessLine(proposal.untried),
      '[service]',
      proposal.image ? imageLines(proposal.image, prefix) : setting('artifact', service.artifact),
      setting('path', service.path),
      setting('cwd', service.cwd),
      setting('interpreter', service.interpreter, 'The binding gives its path on the machine.'),
      setting('interpreter_args', service.interpreterArgs, "The interpreter's arguments, before the file."),
      setting('module', service.module, 'Passed to the interpreter in place of the file.'),
      setting('args', args, "The program's arguments. Idunn fills in each { slot = … } placeholder at the start."),
      setting('required_environment', variables, 'Variables that the binding must give a value to.'),
      service.scratch && '# Writable directories; their files vanish with the process.',
      ...guessLine(service.scratchGuess),
      setting('scratch', service.scratch),
      '# A private port for each start, and one stable route that is moved from build to build.',
      setting('protocol', protocolOf(health)),
      'routed = true',
    ),
    service.becomes === undefined ? null : becomesText(service.becomes, 'service'),
    ...proposal.processes.flatMap((one) => [
      processText(one),
      one.program.becomes === undefined ? null : becomesText(one.program.becomes, 'process'),
    ]),
    lines(
      comment(HEALTH[health.kind]),
      '[health]',
      setting('kind', health.kind),
      'path' in health && setting('path', health.path),
      'argv' in health && lines(setting('argv', health.argv), 'timeout_ms = 30000'),
      'status' in health && setting('status', health.status, 'These answers are healthy, too.'),
      'host' in health && setting('host', health.host),
      '# Without a good check for this long, it counts as hung.',
      'freshness_ms = 90_000',
    ),
    stores.length === 0 && postgres === undefined
      ? comment(`${MARKS.noState}: nothing that it writes is kept.`)
      : lines(
          '# Persistent state. Change the schema name when an older build can no longer open it.',
          '[state]',
          setting('schema', schema),
        ),
    postgres === undefined ? null : lines('[[state.store]]', setting('id', postgres.id), 'kind = "postgres"'),
    ...stores.map(({ id, kind, path, mount, guess }) =>
      lines(
        ...guessLine(guess),
        '[[state.store]]',
        setting('id', id),
        setting('kind', kind),
        setting('path', path, 'Relative to the data directory, state.root in the binding.'),
        setting('mount', mount, 'Where the program finds it among its files.'),
      ),
    ),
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
  lines(RELEASE_COMMAND, commandLines(command), onlyMigrates(command) && SKIP);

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
  lines(
    '# Runs beside the service, with its environment and state, and is restarted when it ends.',
    '[[process]]',
    setting('id', process.id),
    commandLines(process),
  );

const commandLines = ({ program, args, usesEntrypoint }: Omit<ProposedProcess, 'id'>): string =>
  lines(programLines(program), setting('args', args), usesEntrypoint && 'use_entrypoint = true');

const programLines = ({ path, interpreter, interpreterArgs, module }: Omit<ProposedService, 'artifact'>): string =>
  lines(
    setting('path', path),
    setting('interpreter', interpreter),
    setting('interpreter_args', interpreterArgs),
    setting('module', module),
  );

const becomesText = (program: Packaged, table: 'service' | 'process'): string =>
  lines(
    '# The program that the script executes with exec. Idunn verifies that this program runs.',
    `[${table}.becomes]`,
    programLines(program),
  );

const CACHED =
  'The step sees only these inputs, and its outputs are reused until one changes. If it comes to need other\n' +
  'files (a postinstall script, a local package), add them here or delete both lines.';

const stepText = ({ id, stage, argv, cwd, timeoutMs, cache, cacheDirectories }: BuildStep): string =>
  lines(
    stage === 'test' && '# A failed step aborts the deployment; the running build is not affected.',
    '[[step]]',
    setting('id', id),
    stage === 'test' && 'stage = "test"',
    'profile = "build"',
    setting('argv', argv),
    cwd !== '.' && setting('cwd', cwd),
    setting('timeout_ms', timeoutMs),
    setting('cache_directories', cacheDirectories),
    setting('cache.inputs', cache?.inputs, CACHED),
    setting('cache.outputs', cache?.outputs),
  );
