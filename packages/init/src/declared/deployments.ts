import { baseOf, composeEntries } from '../compose/files.ts';
import type { Facts } from '../facts.ts';
import { COMMAND_CHARACTERS, procfileOf, webEntry } from '../guess/procfile.ts';
import type { Doubt } from '../model.ts';
import { readAppJson } from './app-json.ts';
import { readCompose } from './compose.ts';
import { faultOf, notFollowed, yamlOf } from './documents.ts';
import { readEnvExample } from './env-example.ts';
import { COMPOSE_FILES, ENV_EXAMPLES, FOR_OTHERS, FOR_PRODUCTION } from './files.ts';
import { readFly } from './fly.ts';
import { readKamal } from './kamal.ts';
import type { DeploymentFile } from './model.ts';
import { readRender } from './render.ts';

/** A reader throws if the file is malformed. */
type Reader = (file: string, text: string, facts: Facts) => DeploymentFile | null;

/** Each of these describes a whole deployment. A compose file comes last, since it may be a laptop's without a sign. */
const PLATFORMS: readonly (readonly [RegExp, Reader])[] = [
  [/^config\/deploy\.yml$/, readKamal],
  [/^fly\.toml$/, readFly],
  [/^render\.ya?ml$/, readRender],
  [COMPOSE_FILES, readCompose],
];

export interface DeploymentFiles {
  /** The file that describes the deployment on a server, else the first that is for a laptop. */
  readonly platform: DeploymentFile | null;
  /** The files that hold for a server. Where two differ, the earlier one wins. */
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
      ? composeEntries(facts).filter(({ path }) => isChosen || isOfApp(path.replaceAll(EXAMPLE, '')))
      : facts.texts.filter(({ path }) => paths.test(path) && isOfApp(path))
    )
      .toSorted((one, other) => rank(one.path) - rank(other.path))
      .flatMap(({ path, text }) => {
        try {
          const found = reader(path, text.replace(/^\uFEFF/, ''), facts);
          const commands = [found?.start, found?.releaseCommand, ...(found?.processes ?? []).flat()];
          if (commands.some((one = '') => one.length > COMMAND_CHARACTERS)) throw new Error(TOO_LONG);
          return found ?? [];
        } catch (error) {
          doubts.push(unusable(path, faultOf(error), paths === COMPOSE_FILES));
          return [];
        }
      });
  const platforms = PLATFORMS.slice(isChosen ? -1 : 0).flatMap(([paths, reader]) =>
    read(paths, reader)
      // An example that builds another folder is another program.
      .filter(({ file, build }) => isChosen || isOfApp(file) || (build?.context ?? '.') === '.')
      .toSorted((one, other) => distance(one) - distance(other)),
  );
  const [server, ...others] = platforms.filter(({ laptop }) => laptop === undefined);
  const isBase = ({ file, others = [] }: DeploymentFile): boolean =>
    file === baseOf(server?.file ?? '') && others.every(({ name }) => server?.others?.some((one) => one.name === name));
  const heroku = read(/^app\.json$/, readAppJson);
  const rivals = [...others.filter((one) => !isBase(one)), ...(server ? heroku : [])].map(({ file }) => file);
  const platform = server ?? platforms.find(({ build }) => build) ?? platforms[0] ?? null;
  const about = platform?.project && COMPOSE_FILES.test(platform.file) ? { servicesOf: platform.file } : {};
  if (rivals.length > 0) {
    doubts.push({
      what: `is ${server?.file} the deployment to carry over? It was taken, and not ${rivals.join(', ')}`,
      remedy:
        'If another one holds, compare it with the recipe and the binding, or name a compose file with --compose.',
      ...(heroku.length === 0 && { about }),
    });
  }
  const unused = platforms.flatMap(({ file, laptop }) =>
    laptop === undefined || file === platform?.file || platform?.project?.files.includes(file) ? [] : file,
  );
  const { what } = notFollowed(`what is for development (${unused.join(', ')})`);
  if (unused.length > 0)
    doubts.push({ what, remedy: 'If the server runs one of them, name it with --compose.', about });
  // Spring's settings are read with the framework. Here only a malformed file is named.
  read(/\/resources\/application[\w-]*\.ya?ml$/, (_, text) => yamlOf(text) && null);
  // An example in another folder is that of another program.
  const folder = (file = ''): string => file.replace(/[^/]*$/, '');
  const examples = read(ENV_EXAMPLES, readEnvExample).filter(({ file }) =>
    ['', folder(server?.file)].includes(folder(file)),
  );
  const files = [
    ...read(/^Procfile$/, readProcfile),
    ...(server ? [server, ...heroku.map(onlyKeys)] : heroku),
    ...examples,
  ];
  return { platform, files, doubts: [...doubts, ...files.flatMap((one) => one.doubts ?? [])] };
}

/** The same image listens and writes in the same places on a laptop. */
export function placesOf(platform: DeploymentFile | null, dockerfile: string): readonly DeploymentFile[] {
  const { file = '', laptop, build, image = '', ports = [], volumes } = platform ?? {};
  const isSame = build === undefined ? image.includes('/') : build.dockerfile === dockerfile;
  return laptop !== undefined && volumes !== undefined && isSame ? [{ file, ports, volumes }] : [];
}

/** That a key may be random holds for the app in any deployment. */
const onlyKeys = ({ file, variables = [] }: DeploymentFile): DeploymentFile => ({
  file,
  variables: variables.filter(({ isGenerated }) => isGenerated),
});

const isOfApp = (path: string): boolean => !FOR_OTHERS.test(path.replace(ENV_EXAMPLES, ''));

const EXAMPLE = /\bexamples?\b/g;

const isPlain = (file: string): boolean => FOR_PRODUCTION.test(file) || (baseOf(file) === file && !file.includes('/'));

/** Among variants, one whose database Idunn can provide comes first, and an example last. */
const distance = ({ file, others = [] }: DeploymentFile): number =>
  Number(!isPlain(file) && others.some(({ image }) => /mysql|mariadb|mongo|mssql/.test(image))) * 2 +
  Number(!isOfApp(file));

const TOO_LONG = `a line is longer than ${COMMAND_CHARACTERS} characters`;

/** A name for production comes first, then the shortest path. */
const rank = (path: string): number =>
  path.split('/').length * 100 + path.length - Number(FOR_PRODUCTION.test(path)) * 1_000;

const unusable = (file: string, why: string, isCompose = false): Doubt => ({
  what: `${file} is not used: ${why}`,
  remedy: 'Correct it and run idunn init again, or add what it says to the recipe and the binding.',
  ...((isCompose || COMPOSE_FILES.test(file)) && { isBlocking: true }),
});

const readProcfile: Reader = (file, text, facts) => {
  if (text.split('\n').some((line) => line.length > COMMAND_CHARACTERS)) throw new Error(TOO_LONG);
  const [web, all] = [webEntry(facts), procfileOf(facts)];
  const others = all.filter(({ name }) => name !== web?.name && name !== 'release');
  const releaseCommand = all.find(({ name }) => name === 'release')?.command;
  const processes = others.map(({ name, command }) => [name, command] as const);
  if (web !== undefined) return { file, isNative: true, start: web.command, releaseCommand, processes };
  // One of the entries may be the service itself.
  const what = `${file} has no web entry, so these get no process: ${others.map(({ name }) => name).join(', ')}`;
  const remedy = 'Add each that is not the service itself to the recipe as a [[process]].';
  return { file, isNative: true, releaseCommand, doubts: others.length > 0 ? [{ what, remedy }] : [] };
};
