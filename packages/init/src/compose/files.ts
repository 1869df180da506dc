// Decides which files make up a compose project, and reads the files that they refer to.

import { posix } from 'node:path';
import { decodeText } from '@idunn/kernel';
import { COMPOSE_FILES, FOR_DEVELOPMENT } from '../declared/files.ts';
import type { Facts, SourceText } from '../facts.ts';
import { OVERRIDES, USUAL_COMPOSE_FILES } from '../project/files.ts';
import { envFileOf, valueOf } from './interpolate.ts';
import { type ComposeProject, type ComposeReader, type ComposeText, loadCompose } from './load.ts';

const FOR_A_SERVER = /(?:^|[/.-])(?:prod|production|deploy)\.ya?ml$/;
const SERVER_FOLDER = /(?:^|\/)\.?(?:prod|production|deploy(?:ments?)?|docker)\/[^/]*$/;
/** The files of variables that programs and their builds load by themselves. */
const ENV_FILES = ['.env', '.env.local', '.env.production', '.env.production.local'];
const READ_LIMITS = { files: 200, fileBytes: 256 * 1024 };

/** The operator's options to `idunn init`. Files that Git does not track are read only with such a request. */
export interface ComposeRequest {
  /** The values of `--compose`. */
  readonly chosen: readonly string[];
}

/** The file that `compose.prod.yml` may override: `compose.yml`. */
const baseOf = (file: string): string => file.replace(/(?<=compose)[.-][\w.-]+(?=\.ya?ml$)/, '');

export const composeReader =
  ({ texts, compose, changed }: Pick<Facts, 'texts' | 'compose' | 'changed'>): ComposeReader =>
  (path) => {
    const tracked = texts.find((one) => one.path === path);
    const file = tracked ? { ...tracked, isTracked: true } : compose?.texts.find((one) => one.path === path);
    return file && changed?.includes(path) ? { ...file, isChanged: true } : file;
  };

/**
 * The first file of each project that may describe the app. Beside Compose's default file, another file counts only if
 * its name or folder shows that it is for a server.
 */
export function composeEntries(facts: Pick<Facts, 'texts' | 'compose'>): readonly SourceText[] {
  const [read, [chosen] = []] = [composeReader(facts), facts.compose?.chosen];
  if (chosen !== undefined) return [read(chosen) ?? { path: chosen, text: '' }];
  const defaultIn = (folder: string) => USUAL_COMPOSE_FILES.flatMap((name) => read(posix.join(folder, name)) ?? [])[0];
  const rootFile = defaultIn('.');
  const isCandidate = (path: string): boolean =>
    !FOR_DEVELOPMENT.test(path) &&
    (FOR_A_SERVER.test(path) || (defaultIn(posix.dirname(path))?.path ?? path) === path) &&
    (rootFile === undefined || (path.includes('/') ? SERVER_FOLDER.test(path) : path !== rootFile.path));
  return [
    ...(rootFile ? [rootFile] : []),
    ...facts.texts.filter(({ path }) => COMPOSE_FILES.test(path) && isCandidate(path)),
  ];
}

/**
 * Loads a project as Compose does, following `COMPOSE_FILE` or adding the override file. If a file such as
 * `compose.prod.yml` does not load alone, it is loaded on top of `compose.yml`.
 */
export function projectAt(
  file: string,
  read: ComposeReader,
  chosen: readonly string[] = [],
  folder = '',
): ComposeProject {
  const load = (files: readonly string[]): ComposeProject => loadCompose(files, read, folder);
  if (chosen.length > 0) return load(chosen);

  const dotEnv = USUAL_COMPOSE_FILES.includes(file) ? read('.env') : undefined;
  const fileList = valueOf((dotEnv && envFileOf(dotEnv, new Map()).get('COMPOSE_FILE')) ?? '').text;
  if (fileList !== '') return load(fileList.split(':').map(posix.normalize));

  const overrides = OVERRIDES.map((name) => posix.join(posix.dirname(file), name));
  const existing = overrides.filter((path) => USUAL_COMPOSE_FILES.includes(posix.basename(file)) && read(path));
  try {
    return load([file, ...existing.slice(0, 1)]);
  } catch (error) {
    if (!FOR_A_SERVER.test(file) || baseOf(file) === file || read(baseOf(file)) === undefined) throw error;
    return load([baseOf(file), file]);
  }
}

export const envFilesIn = (folder: string): readonly string[] => ENV_FILES.map((name) => posix.join(folder, name));

/** Reads the files that the projects refer to. Each project is loaded repeatedly, until it asks for no new file. */
export async function readComposeTexts(
  readFile: (path: string, limitBytes: number) => Promise<Buffer | null>,
  isTracked: (path: string) => boolean,
  texts: readonly SourceText[],
  request: ComposeRequest | undefined,
): Promise<NonNullable<Facts['compose']>> {
  const compose = { chosen: request?.chosen ?? [], texts: [] as ComposeText[] };
  const cached = composeReader({ texts, compose });
  const wanted = new Set([...compose.chosen, ...USUAL_COMPOSE_FILES]);
  // A file that has not been read yet counts as missing, and is queued for the next round.
  const read: ComposeReader = (path) => cached(path) ?? void wanted.add(path);
  const buildEnvFiles = new Set<string>();

  for (let done = 0; done < Math.min(wanted.size, READ_LIMITS.files);) {
    for (const path of [...wanted].slice(done, READ_LIMITS.files)) {
      done += 1;
      const mayRead = !posix.isAbsolute(path) && !cached(path) && (request !== undefined || isTracked(path));
      const bytes = mayRead ? await readFile(path, READ_LIMITS.fileBytes) : null;
      const decoded = bytes && decodeText(bytes);
      const text = decoded && ('fault' in decoded ? bytes.toString('latin1').replaceAll('\r\n', '\n') : decoded.text);
      if (text !== null) compose.texts.push({ path, text, isTracked: isTracked(path) });
    }

    for (const { path } of composeEntries({ texts, compose })) {
      try {
        for (const { build } of projectAt(path, read, compose.chosen).services) {
          if (build === undefined) continue;
          wanted.add(posix.join(build.context, '.dockerignore')).add(`${build.dockerfile}.dockerignore`);
          for (const one of envFilesIn(build.context)) buildEnvFiles.add(one);
        }
      } catch {
        // The load may have failed for a file that the next round reads. The proposal reports a fault that remains.
      }
    }
  }

  // Only the existence of a build's untracked env files matters, so their text is not kept.
  for (const path of request === undefined ? [] : [...buildEnvFiles].slice(0, READ_LIMITS.files))
    if (!posix.isAbsolute(path) && !cached(path) && !isTracked(path) && (await readFile(path, READ_LIMITS.fileBytes)))
      compose.texts.push({ path, text: '', isTracked: false });
  return compose;
}
