// Reads an app's error output to find what it lacks: variables, tables, or built assets.

import { posix } from 'node:path';
import { SIGNING_KEY } from '../asked.ts';
import { partNamed } from '../postgres/logins.ts';
import { hasFailed, setting, storesOfRecipe, type TrialAttempt, type TrialFinding, type TrialStart } from './model.ts';
import { linesWith, prefixOf, variableNamesIn } from './suspects.ts';

const LACKS = new RegExp(
  'missing|required|must|undefined|empty|unset|too short|not (?:set|defined|f(?:ou|i)nd|configured|provided)|' +
    '(?:please|need to|have to) (?:set|configure|provide|define|specify)',
  'i',
);
/** Matches a missing variable in errors of Python, django-environ, Spring and Pydantic. */
const NAMED = /KeyError: '([A-Z]\w+)'|Set the (\w+) env|resolve placeholder '([A-Z]\w+)'|^(\w+)\n +Field required/gm;
const NO_VARIABLE = /^(?:ERR|ERROR|E[A-Z]+$|MODULE_NOT|FATAL|WARN|INFO|DEBUG|NULL|NOT$|SQL|JSON|URL$|API$|HTTP$|TLS$)/;
const DJANGO_SETTING = /\b(?:[Rr]equested setting |settings\.)\w+/g;
/** Matches the second name in "KEY or KEY_FILE must be set". It is ignored, because setting both may be an error. */
const ALTERNATIVES = /(?<=\b[A-Z][A-Z0-9_]{2,63}['"`]?),? \(?(?:or|nor) ['"`$]?[A-Z][A-Z0-9_]{2,63}\b/g;
const INFORMS = /^.{0,40}\bINFO\b.*/gm;
const VARIABLES_LIMIT = 24;
const NO_TABLES =
  /no such table|relation "[^"]+" does not exist|[Tt]able .* does(?:n't| not) exist|unapplied migration|not up to date/;
const ASSET_STEPS: readonly (readonly [message: RegExp, id: string, args: readonly string[]])[] = [
  [/OfflineGenerationError|offline compression enabled/, 'compress', ['compress', '--force']],
];

/**
 * The output of the runs that failed, and the bodies of error pages. An error page or a missing answer counts as a
 * failure of the service.
 */
export function errorsOf({ seen: { runs, pages } }: TrialStart): string {
  const broken = pages.filter(({ status }) => status === null || status >= 500);
  const failsToServe = pages.length === 0 || broken.length > 0;
  const failed = runs.filter(
    (run) => run.kind !== 'command' && (hasFailed(run) || (run.kind === 'service' && failsToServe)),
  );
  return [...failed.map(({ output }) => output.replaceAll(INFORMS, '')), ...broken.map(({ body }) => body ?? '')].join(
    '\n',
  );
}

export function messageFindings(start: TrialStart): readonly TrialFinding[] {
  const errors = errorsOf(start);
  return [...missingVariables(start, errors), ...missingTables(start, errors), ...missingAssets(start, errors)];
}

/**
 * The variables that an app's output reports as missing. By default, a word in a free-form message counts as a variable
 * only if it has an underscore.
 */
export function missingVariablesIn(
  errors: string,
  isVariable = (name: string): boolean => name.includes('_'),
): readonly string[] {
  const named = [...errors.matchAll(NAMED)].map((match) => (match.slice(1).find(Boolean) ?? '').toUpperCase());
  // Skip warnings, which did not stop the app, and the source lines that a traceback quotes with an indent of four.
  const complaints = errors.split('\n').filter((line) => LACKS.test(line) && !/warn|^ {4}\S.*\(/i.test(line));
  const plain = complaints.map((line) => line.replaceAll(DJANGO_SETTING, '').replaceAll(ALTERNATIVES, ''));
  const mentioned = variableNamesIn(plain, /./).filter((name) => isVariable(name));
  return [...new Set([...named, ...mentioned.filter((name) => !NO_VARIABLE.test(name))])];
}

function missingVariables(start: TrialStart, errors: string): readonly TrialFinding[] {
  const given = start.recipe.service?.required_environment ?? [];
  const missing = missingVariablesIn(errors, (name) => mayBeVariable(start, name));
  // An app may validate a value's format, so a failed start is retried with realistic placeholders.
  const placeholders = errors === '' ? [] : start.seen.placeholders.filter((name) => name === name.toUpperCase());
  // A variable that already has a real value cannot be missing, so no correction is tried for it.
  const attemptsFor = (name: string): readonly TrialAttempt[] =>
    placeholders.includes(name) ? [askFor(name)] : given.includes(name) ? [] : [valueFor(start, name)];
  return [...new Set([...missing, ...placeholders])]
    .slice(0, VARIABLES_LIMIT)
    .map((name) => ({ id: `variable ${name}`, kind: 'hint', what: `it needs ${name}`, attempts: attemptsFor(name) }));
}

/**
 * Whether a name may be an environment variable, and not just a constant. A name that the sources lack may come from a
 * library or a prefix, and counts if it has an underscore.
 */
function mayBeVariable(start: TrialStart, name: string): boolean {
  const lines = linesWith(start, name);
  const asVariable = new RegExp(`(?:["'{]|env\\.|^#? ?)${name}\\b(?! =)|^\\s*${name}\\??:`);
  return lines.length === 0 ? name.includes('_') : lines.some((line) => asVariable.test(line));
}

const askFor = (name: string): TrialAttempt => ({ change: `${name} is required`, edits: [{ kind: 'asked', name }] });

export const generating = (name: string): TrialAttempt => ({
  change: `${name} gets a random value`,
  edits: [{ kind: 'generated', name }],
});

function valueFor(start: TrialStart, name: string): TrialAttempt {
  if (SIGNING_KEY.test(name.replace(new RegExp(`^(?:${prefixOf(start)}|APP|DJANGO)_`), ''))) return generating(name);
  const server = storesOfRecipe(start.recipe).find(({ kind }) => kind === 'postgres');
  const part = /(?:^|_)(?:DATABASE|DB|POSTGRES(?:QL)?|PG)_?([A-Z]+)$/.exec(name)?.[1] ?? '';
  const slot = partNamed(part);
  return server === undefined || slot === null ? askFor(name) : setting(name, `{state-${slot}:${server.id}}`);
}

function missingTables(start: TrialStart, errors: string): readonly TrialFinding[] {
  const { service = {}, release_command: command, migration = [] } = start.recipe;
  if (!NO_TABLES.test(errors) || command !== undefined || migration.length > 0) return [];
  const asRelease = (values: Readonly<Record<string, unknown>>, words: string): TrialAttempt => ({
    change: `the release command ${words}`,
    edits: [{ kind: 'table', section: 'release_command', values }],
  });
  const program = service.path === undefined ? {} : { path: service.path };
  const subcommands = service.interpreter !== undefined || service.image !== undefined ? [] : ['migrate', '-migrate'];
  const django = { path: manageFile(start), interpreter: service.interpreter, args: ['migrate', '--noinput'] };
  return [
    {
      id: 'tables',
      kind: 'fault',
      what: 'nothing creates the tables of its database',
      remedy: 'Add the app’s migration command to the recipe as [release_command]: docs/guides/migrations.md.',
      attempts: [
        ...(isDjango(start) && service.image === undefined ? [asRelease(django, 'manage.py migrate')] : []),
        ...(linesWith(start, '"migrate"').length === 0 ? [] : subcommands).map((word) =>
          asRelease({ ...program, args: [word] }, word),
        ),
      ],
    },
  ];
}

/** The path of manage.py, which lies in the service's working directory. */
export const manageFile = ({ recipe }: Pick<TrialStart, 'recipe'>): string =>
  posix.join(recipe.service?.cwd ?? '', 'manage.py');

export const isDjango = ({ recipe, facts }: Omit<TrialStart, 'seen'>): boolean =>
  facts.texts.some(({ path, text }) => path === manageFile({ recipe }) && /django/i.test(text)) &&
  (recipe.service?.interpreter !== undefined || !!recipe.service?.image);

function missingAssets({ recipe }: TrialStart, errors: string): readonly TrialFinding[] {
  const collect = recipe.step?.find(({ argv }) => argv.includes('collectstatic'));
  return ASSET_STEPS.filter(([message]) => message.test(errors)).map(([, id, args]) => {
    const argv = [...(collect?.argv.slice(0, collect.argv.indexOf('collectstatic')) ?? []), ...args];
    const edit = { kind: 'table', section: `step#${id}`, values: { ...collect, id, argv } } as const;
    return {
      id: `step ${id}`,
      kind: 'fault',
      what: `its pages need manage.py ${args.join(' ')}`,
      remedy: 'Run that command in the build.',
      attempts: collect === undefined ? [] : [{ change: `the step ${id}`, edits: [edit] }],
    };
  });
}
