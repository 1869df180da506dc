// Which files make up a compose project, and reading those that it refers to.
import { posix } from 'node:path';
import { decodeText } from '@idunn/kernel';
import { COMPOSE_FILES } from '../declared/files.ts';
import type { Facts, SourceText } from '../facts.ts';
import { type ComposeProject, type ComposeReader, type ComposeText, loadCompose } from './load.ts';

/** In the order in which Compose looks for them. */
const USUAL_COMPOSE_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
const READ = { files: 200, fileBytes: 256 * 1024 };

/** What the operator's own `init` asks for. Without it, nothing is read that Git does not track. */
export interface ComposeRequest {
  /** The values of `--compose`. */
  readonly chosen: readonly string[];
}

/** The file that `compose.prod.yml` may override: `compose.yml`. */
export const baseOf = (file: string): string => file.replace(/(?<=compose)[.-][\w.-]+(?=\.ya?ml$)/, '');

export const composeReader =
  ({ texts, compose }: Pick<Facts, 'texts' | 'compose'>): ComposeReader =>
  (path) => {
    const tracked = texts.find((one) => one.path === path);
    return tracked ? { ...tracked, isTracked: true } : compose?.texts.find((one) => one.path === path);
  };

/** The first file of each project that may describe the app. */
export function composeEntries(facts: Pick<Facts, 'texts' | 'compose'>): readonly SourceText[] {
  const [read, [chosen] = []] = [composeReader(facts), facts.compose?.chosen];
  if (chosen !== undefined) return [read(chosen) ?? { path: chosen, text: '' }];
  const untracked = USUAL_COMPOSE_FILES.flatMap((path) => read(path) ?? []).filter(({ isTracked }) => !isTracked);
  return [...facts.texts.filter(({ path }) => COMPOSE_FILES.test(path)), ...untracked.slice(0, 1)];
}

/** A file that is not whole overrides its base. An override file in Git is for laptops, and one outside it is not. */
export function projectAt(file: string, read: ComposeReader, chosen: readonly string[] = []): ComposeProject {
  if (chosen.length > 0) return loadCompose(chosen, read);
  const overrides = ['yml', 'yaml'].map((ending) => file.replace(/ya?ml$/, `override.${ending}`));
  const own = overrides.filter((path) => baseOf(file) === file && read(path)?.isTracked === false);
  try {
    return loadCompose([file, ...own.slice(0, 1)], read);
  } catch (error) {
    if (baseOf(file) === file || read(baseOf(file)) === undefined) throw error;
    return loadCompose([baseOf(file), file], read);
  }
}

/** Loads each project again until it asks for no further file. */
export async function readComposeTexts(
  readFile: (path: string, limitBytes: number) => Promise<Buffer | null>,
  isTracked: (path: string) => boolean,
  texts: readonly SourceText[],
  request: ComposeRequest | undefined,
): Promise<NonNullable<Facts['compose']>> {
  const compose = { chosen: request?.chosen ?? [], texts: [] as ComposeText[] };
  const known = composeReader({ texts, compose });
  const wanted = new Set([...compose.chosen, ...USUAL_COMPOSE_FILES]);
  const read: ComposeReader = (path) => known(path) ?? void wanted.add(path);
  for (let done = 0; done < Math.min(wanted.size, READ.files); ) {
    for (const path of [...wanted].slice(done, READ.files)) {
      done += 1;
      const mayRead = !posix.isAbsolute(path) && !known(path) && (request !== undefined || isTracked(path));
      const bytes = mayRead ? await readFile(path, READ.fileBytes) : null;
      const decoded = bytes && decodeText(bytes);
      const text = decoded && ('fault' in decoded ? bytes.toString('latin1').replaceAll('\r\n', '\n') : decoded.text);
      if (text !== null) compose.texts.push({ path, text, isTracked: isTracked(path) });
    }
    for (const { path } of composeEntries({ texts, compose })) {
      try {
        projectAt(path, read, compose.chosen);
      } catch {
        // A file may be missing only so far. The proposal names a fault that remains.
      }
    }
  }
  return compose;
}
