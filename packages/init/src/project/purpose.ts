// Reads the compose files that `idunn up` could run, and puts those for a server before those for development.
import { posix } from 'node:path';
import { type ComposeProject, type ComposeText, loadCompose } from '../compose/load.ts';
import { DATABASE_IMAGE, HELPER_IMAGE } from '../compose/roles.ts';
import type { ComposeService } from '../compose/service.ts';
import { FOR_DEVELOPMENT, watches } from '../declared/files.ts';
import { nameOfImage } from '../names.ts';
import { type FoundProjectFiles, isNamedForDevelopment, isNamedForProduction, pathsOf } from './files.ts';

/** How many files one project may refer to. */
const FILE_LIMIT = 64;

type ReadText = (path: string) => Promise<string | null>;

export interface JudgedChoice {
  readonly choice: FoundProjectFiles;
  readonly isForDevelopment: boolean;
}

/**
 * Orders the choices, the best first. It drops the wrong form of a production file: such a file either stands alone, or
 * overrides the usual one. A file that cannot be read is judged by its name.
 */
export async function judgeChoices(
  choices: readonly FoundProjectFiles[],
  read: ReadText,
): Promise<readonly JudgedChoice[]> {
  const dropped = new Set<FoundProjectFiles>();
  for (const combined of choices) {
    const [base, file] = combined.files;
    const alone = choices.find(({ files }) => files.length === 1 && files[0] === file);
    if (base === undefined || alone === undefined) continue;
    const [usual, own] = [await load([base], read), await load(alone.files, read)];
    if (usual === null) continue;
    if (own === null || !standsAlone(own, usual)) dropped.add(alone);
    else if (showsDevelopment(usual) || !own.services.some(({ name }) => hasService(usual, name)))
      dropped.add(combined);
  }

  const judged: JudgedChoice[] = [];
  for (const choice of choices.filter((one) => !dropped.has(one))) {
    const last = pathsOf(choice).at(-1) ?? '';
    const project = isNamedForProduction(last) ? null : await load(choice.files, read);
    const isNamed = choice.isImplied !== true && isNamedForDevelopment(pathsOf(choice)[0] ?? '');
    judged.push({ choice, isForDevelopment: isNamed || (project !== null && showsDevelopment(project)) });
  }
  const production = judged.find(({ choice }) => isNamedForProduction(choice.files.at(-1) ?? ''));
  const best = judged[0]?.isForDevelopment === true ? production : undefined;
  return best === undefined ? judged : [best, ...judged.filter((one) => one !== best)];
}

/** Loads the files again and again, until they ask for no further file. `null` if they are no whole project. */
async function load(files: readonly string[], read: ReadText): Promise<ComposeProject | null> {
  const texts = new Map<string, ComposeText | undefined>();
  while (files.length > 0 && texts.size < FILE_LIMIT) {
    const wanted = new Set<string>();
    let project: ComposeProject | null = null;
    try {
      project = loadCompose(files, (path) => (texts.has(path) ? texts.get(path) : void wanted.add(path)));
    } catch {
      // Either a file is still wanted, or Compose will report the fault.
    }
    if (wanted.size === 0) return project;
    for (const path of wanted) {
      const text = await read(path);
      texts.set(path, text === null ? undefined : { path, text, isTracked: true });
    }
  }
  return null;
}

const hasService = ({ services }: ComposeProject, name: string): boolean => services.some((one) => one.name === name);

/** An override may name an image too. It then lacks a service that it needs, or has only known services and no port. */
function standsAlone(own: ComposeProject, usual: ComposeProject): boolean {
  const needed = own.services.flatMap(({ dependsOn }) => [...dependsOn.keys()]);
  const isPartOfUsual =
    own.services.length < usual.services.length &&
    own.services.every(({ name, ports }) => hasService(usual, name) && ports.length === 0);
  return needed.every((name) => hasService(own, name)) && !isPartOfUsual;
}

/** A file with only databases and their tools is for an app that runs outside Compose. */
const showsDevelopment = ({ services }: ComposeProject): boolean =>
  services.some(isDeveloped) || services.every(isHelper);

function isHelper({ image, build }: ComposeService): boolean {
  const name = nameOfImage(image?.text ?? '');
  return build === undefined && (DATABASE_IMAGE.test(name) || HELPER_IMAGE.test(name));
}

function isDeveloped({ entrypoint, command, build, mounts }: ComposeService): boolean {
  const line = [entrypoint ?? [], command ?? []].flat().map(({ text }) => text);
  const sources = ['.', build?.context ?? '.'].map((path) => posix.join(path, '/'));
  return (
    watches(line.join(' ')) ||
    [build?.stage ?? '', posix.basename(build?.dockerfile ?? '')].some((name) => FOR_DEVELOPMENT.test(name)) ||
    mounts.some(({ type, source }) => type === 'bind' && sources.includes(posix.join(source.text, '/')))
  );
}
