import { posix } from 'node:path';
import { composeEntries } from '../compose/files.ts';
import type { Facts } from '../facts.ts';
import { COMMAND_CHARACTERS, procfileOf, webEntry } from '../guess/procfile.ts';
import type { Doubt } from '../model.ts';
import { readAppJson } from './app-json.ts';
import { readCompose } from './compose.ts';
import { faultOf, yamlOf } from './documents.ts';
import { readEnvExample } from './env-example.ts';
import { COMPOSE_FILES, ENV_EXAMPLES, FOR_OTHERS, FOR_PRODUCTION } from './files.ts';
import { readFly } from './fly.ts';
import { readKamal } from './kamal.ts';
import { type DeploymentFile, isComposed } from './model.ts';
import { readRender } from './render.ts';

/** A reader throws if the file is malformed. */
type Reader = (file: string, text: string, facts: Facts) => DeploymentFile | null;

/**
 * The files that describe a whole deployment, in order of preference. A compose file comes last, because it may be
 * meant for development without saying so.
 */
const PLATFORMS: readonly (readonly [RegExp, Reader])[] = [
  [/^config\/deploy\.yml$/, readKamal],
  [/^fly\.toml$/, readFly],
  [/^render\.ya?ml$/, readRender],
  [COMPOSE_FILES, readCompose],
];

export interface DeploymentFiles {
  /** The file that says how the app runs. */
  readonly server: DeploymentFile | null;
  /** The same as `server`, or else a compose file that has only the services that the app depends on. */
  readonly platform: DeploymentFile | null;
  /** The files that apply to production. Where two differ, the earlier one wins. */
  readonly files: readonly DeploymentFile[];
  readonly doubts: readonly Doubt[];
}

export function deploymentFiles(facts: Facts): DeploymentFiles {
  const doubts = (facts.unread ?? [])
    .filter(isOfApp)
    .map((file) => unusable(file, 'it is too large, or missing in the work tree'));
  const isChosen = facts.compose?.chosen[0] !== undefined;

  const read = (paths: RegExp, reader: Reader): readonly DeploymentFile[] =>
    (paths === COMPOSE_FILES
      ? composeEntries(facts).filter(({ path }) => isChosen || isOfApp(path))
      : facts.texts.filter(({ path }) => paths.test(path) && isOfApp(path))
    )
      .toSorted((one, other) => pathRank(one.path) - pathRank(other.path))
      .flatMap(({ path, text }) => {
        try {
          const parsed = reader(path, text.replace(/^\uFEFF/, ''), facts);
          const commands = [parsed?.start, parsed?.releaseCommand, ...(parsed?.processes ?? []).flat()];
          if (commands.some((one = '') => one.length > COMMAND_CHARACTERS)) throw new Error(TOO_LONG);
          return parsed ?? [];
        } catch (error) {
          doubts.push(unusable(path, faultOf(error), paths === COMPOSE_FILES));
          return [];
        }
      });

  const platforms = PLATFORMS.slice(isChosen ? -1 : 0).flatMap(([paths, reader]) => read(paths, reader));
  const [server = null, ...others] = platforms.filter(({ project, service }) => !project || service);
  const heroku = read(/^app\.json$/, readAppJson);
  const platform = server ?? platforms[0] ?? null;
  // Other compose files are not listed as rivals here, because the translation already reports them.
  const rivals = [...(isComposed(server) ? [] : others), ...(server ? heroku : [])].map(({ file }) => file);
  if (rivals.length > 0) {
    doubts.push({
      what: `is ${server?.file} the deployment to carry over? It was taken, and not ${rivals.join(', ')}`,
      remedy:
        'If another one holds, compare it with the recipe and the binding, or name a compose file with --compose.',
    });
  }

  // Spring's settings are read with the framework. They are parsed here only to report a malformed file.
  read(/\/resources\/application[\w-]*\.ya?ml$/, (_, text) => yamlOf(text) && null);
  // An example env file in any other folder belongs to another program, and is ignored.
  const folders = ['.', posix.dirname(server?.file ?? '')];
  const examples = read(ENV_EXAMPLES, readEnvExample).filter(({ file }) => folders.includes(posix.dirname(file)));
  const files = [...read(/^Procfile$/, readProcfile), ...(server ? [server] : heroku), ...examples];
  return { server, platform, files, doubts: [...doubts, ...files.flatMap((one) => one.doubts ?? [])] };
}

const isOfApp = (path: string): boolean => !FOR_OTHERS.test(path.replace(ENV_EXAMPLES, ''));

const TOO_LONG = `a line is longer than ${COMMAND_CHARACTERS} characters`;

/** Sorts the files that are named for production first, and then the shortest paths. */
const pathRank = (path: string): number =>
  path.split('/').length * 100 + path.length - Number(FOR_PRODUCTION.test(path)) * 1_000;

const unusable = (file: string, why: string, isCompose = COMPOSE_FILES.test(file)): Doubt => ({
  what: `${file} is not used: ${why}`,
  about: { unusableFile: file },
  remedy: isCompose
    ? 'If Docker Compose can read it, idunn up runs it without init. Otherwise correct it, and run idunn init again.'
    : 'Correct it and run idunn init again, or add what it says to the recipe and the binding.',
  ...(isCompose && { isBlocking: true }),
});

const readProcfile: Reader = (file, text, facts) => {
  if (text.split('\n').some((line) => line.length > COMMAND_CHARACTERS)) throw new Error(TOO_LONG);
  const [web, all] = [webEntry(facts), procfileOf(facts)];
  const others = all.filter(({ name }) => name !== web?.name && name !== 'release');
  const releaseCommand = all.find(({ name }) => name === 'release')?.command;
  const processes = others.map(({ name, command }) => [name, command] as const);
  if (web !== undefined) return { file, isNative: true, start: web.command, releaseCommand, processes };
  // Without a web entry, any entry may be the service itself, so the operator must choose the workers.
  const what = `${file} has no web entry, so these get no process: ${others.map(({ name }) => name).join(', ')}`;
  const remedy = 'Add each that is not the service itself to the recipe as a [[process]].';
  return { file, isNative: true, releaseCommand, doubts: others.length > 0 ? [{ what, remedy }] : [] };
};
