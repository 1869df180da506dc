// Follows a Dockerfile's COPY and RUN instructions, and translates the image's paths into paths of the repository.

import { posix } from 'node:path';
import { assignments, type BuildStage, expandWords, jsonWords, readDockerfile } from '@idunn/kernel/dockerfile';
import { type Facts, isTracked } from '../facts.ts';
import { isWithin } from '../paths.ts';
import { lineage } from './described.ts';
import { type FoundDockerfile, MANIFEST } from './dockerfile.ts';
import { TOOL_CACHE } from './files.ts';
import { commandsOf, type RunCommand } from './run-line.ts';

/**
 * One command or copy of a build, with paths of the repository. `cwd` is `null` if the command runs in a directory that
 * the repository does not have.
 */
export type ImageAction = { readonly stage: BuildStage } & (
  | (RunCommand & { readonly cwd: string | null })
  | { readonly from: string; readonly to: string; readonly isFile: boolean }
);

export interface StageLayout {
  readonly directory: string;
  readonly variables: Map<string, string>;
  /** Maps each directory of the image that holds a project to that project's folder in the repository. */
  readonly roots: Map<string, string>;
  /** Maps each path that was copied outside `roots` to its source in the repository. */
  readonly placed: Map<string, string>;
}

/** A settings file at the top of the image. Without a WORKDIR, a program finds it by a relative path. */
const SETTINGS = /^\/(?:conf\w*\/)?[\w.-]+\.(?:ya?ml|toml|json|ini|conf)$/;

const movesBelowTop = ({ keyword, text }: BuildStage['instructions'][number]): boolean =>
  keyword === 'WORKDIR' && text !== '/';

/** Maps an image's path to the repository's, through the deepest of `places` that contains it; `null` if none does. */
function mapPath(places: Iterable<readonly [string, string]>, path: string): string | null {
  const [nearest] = [...places].filter(([top]) => isWithin(path, top)).toSorted(([a], [b]) => b.length - a.length);
  return nearest === undefined ? null : posix.join(nearest[1], posix.relative(nearest[0], path));
}
export const locate = ({ roots, placed }: StageLayout, path: string) => mapPath([...roots, ...placed], path);

/** Whether a glob selects committed files. Globs for manifests do not count, nor does `NAME*` for an optional file. */
const namesFiles = (facts: Facts, pattern: string): boolean =>
  /^[\w./-]*\*[\w.*-]*$/.test(pattern) &&
  !isTracked(facts, pattern.replaceAll('*', '')) &&
  !MANIFEST.test(posix.basename(pattern)) &&
  facts.tracked.some((one) => posix.dirname(one) === posix.dirname(pattern) && posix.matchesGlob(one, pattern));

/**
 * Follows the build's stages. The final working directory is assumed to be the repository's folder `app`, unless a COPY
 * shows otherwise.
 */
export function followImage(facts: Facts, { text, stage, args, context }: FoundDockerfile, app: string) {
  const { stages, wanted, globals } = readDockerfile(text, { stage, args, architecture: process.arch });
  const layouts = new Map<BuildStage, StageLayout>();
  const folders = new Set(facts.tracked.filter((one) => MANIFEST.test(posix.basename(one))).map(posix.dirname));
  const isFolder = (path: string): boolean => facts.tracked.some((one) => one.startsWith(`${path}/`));
  // `turbo prune` only copies part of the repository to out/, for layer caching. Paths there map to the originals.
  const unpruned = (path: string | null): string | null =>
    path !== null && /\bturbo\S* prune\b/.test(text) ? path.replace(/^out(?:\/json|\/full)?(?:\/|$)/, '') || '.' : path;

  const walk = (at: BuildStage, knownRoots: StageLayout['roots']) => {
    const base = at.base.kind === 'stage' ? layouts.get(at.base.stage) : undefined;
    const [variables, placed] = [new Map(base?.variables), new Map(base?.placed)];
    const layout = {
      directory: base?.directory ?? '/',
      variables,
      placed,
      roots: new Map([...(base?.roots ?? []), ...knownRoots]),
    };
    const actions: ImageAction[] = [];

    /** Records that the repository's path `from` was copied to the image's path `target`. */
    const place = (from: string, target: string, isFile: boolean): void => {
      const [to, isRoot] = [mapPath(layout.roots, target), layout.roots.has(target)];
      const isAtTop = at === wanted && layout.directory === '/';
      if (from === '.' || folders.has(from)) layout.roots.set(target, from);
      else if (isFile && MANIFEST.test(posix.basename(from))) {
        // A manifest at the top, such as `/requirements.txt`, does not make `/` a project if the WORKDIR is elsewhere.
        const isAside = posix.dirname(target) === '/' && at.instructions.some(movesBelowTop);
        if (!isAside && !layout.roots.has(posix.dirname(target)))
          layout.roots.set(posix.dirname(target), posix.dirname(from));
      } else if (to === null && isAtTop && isTracked(facts, from) && SETTINGS.test(target)) {
        if (posix.join(app, target) !== from) actions.push({ stage: at, from, to: posix.join(app, target), isFile });
      } else if (to === null) placed.set(target, from);
      // The release keeps the whole project, so an output that replaces it in the image stays where it was built.
      else if (to !== from && !(isRoot && !isFolder(from)) && !TOOL_CACHE.test(from))
        actions.push({ stage: at, from, to, isFile });
    };

    /** Follows a COPY, `cp` or `mv`. `source` is the stage that it reads, or `null` for the build's context. */
    const copy = (words: readonly string[], source: StageLayout | null, cwd: string): void => {
      const target = posix.resolve(cwd, words.at(-1) ?? '');
      const pathOf = (word: string): string => posix.resolve(source === layout ? cwd : '/', word);
      const originOf = (path: string): string | null =>
        source === null ? posix.join(context, path, '.') : unpruned(locate(source, path));
      for (const word of words.slice(0, -1).map((one) => one.replace(/\/\*$/, ''))) {
        const pattern = originOf(pathOf(word)) ?? '';
        if (namesFiles(facts, pattern)) {
          if (mapPath(layout.roots, target) !== null) place(pattern, posix.join(target, posix.basename(pattern)), true);
          continue;
        }

        const path = pathOf(word.replace(/(?<=package)\*|\*$/, ''));
        const from = originOf(path);
        const below = [...(source?.roots ?? []), ...(source?.placed ?? [])].filter(
          ([one]) => one !== path && isWithin(one, path),
        );
        for (const [imagePath, origin] of below)
          place(origin, posix.join(target, posix.relative(path, imagePath)), isTracked(facts, origin));
        // Skip a source that has no path in the repository, is no literal path, or is not committed.
        if (
          from === null ||
          /[*?[:<]/.test(from) ||
          (source === null && from !== '.' && !isTracked(facts, from) && !isFolder(from))
        )
          continue;

        const isFile = isTracked(facts, from) || (!isFolder(from) && posix.extname(from) !== '');
        const isIntoFolder =
          /(?:^|\/)\.*$/.test(words.at(-1) ?? '') ||
          layout.roots.has(target) ||
          isFolder(locate(layout, target) ?? '/');
        place(
          from,
          isIntoFolder && (isFile || source === layout) ? posix.join(target, posix.basename(path)) : target,
          isFile,
        );
      }
    };

    const run = (line: string): void => {
      const [shellVariables, outerCwds] = [new Map(variables), [] as string[]];
      let cwd = layout.directory;
      for (const command of commandsOf(line, shellVariables)) {
        const [program, ...words] = command.argv;
        const paths = words.filter((word) => !word.startsWith('-'));
        const here = locate(layout, cwd);
        const leaves = here === null || paths.some((word) => locate(layout, posix.resolve(cwd, word)) === null);
        if (program === '(') outerCwds.push(cwd);
        else if (program === ')') cwd = outerCwds.pop() ?? cwd;
        else if (program === 'cd') cwd = posix.resolve(cwd, paths[0] ?? '/');
        else if (program === 'export')
          for (const [name, value] of command.isPlain
            ? assignments({ keyword: 'ARG', text: command.text.replace(/^export /, '') }, shellVariables)
            : [])
            shellVariables.set(name, value ?? shellVariables.get(name) ?? '');
        else if ((program === 'cp' || program === 'mv') && leaves) copy(paths, layout, cwd);
        else {
          const relocate = (path: string): string => {
            const located = locate(layout, path);
            return located === null || here === null ? path : posix.relative(`/${here}`, `/${located}`) || '.';
          };
          const argv = command.argv.map((word) => word.replace(/(?<=^|=)\/[\w.].*/, relocate));
          actions.push({
            ...command,
            argv,
            variables: [...new Map([...shellVariables, ...command.variables])],
            stage: at,
            cwd: here,
          });
        }
      }
    };

    for (const step of at.instructions) {
      const words = (): readonly string[] => jsonWords(step.text) ?? expandWords(step.text, variables, step.line);
      const origin = at.sources.get(step.flags.find(({ name }) => name === 'from')?.value ?? '');
      // `null` stands for the build's context. `undefined` stands for a source whose files are unknown.
      const source = origin === undefined ? null : origin.kind === 'stage' ? layouts.get(origin.stage) : undefined;
      if (step.keyword === 'WORKDIR') layout.directory = posix.resolve(layout.directory, words().join(' '));
      if (/^(?:COPY|ADD)$/.test(step.keyword) && source !== undefined) copy(words(), source, layout.directory);
      if (step.keyword === 'RUN')
        run(
          step.text.startsWith('<<')
            ? (step.heredocs[0]?.body ?? '')
            : (jsonWords(step.text)
                ?.map((word) => `'${word}'`)
                .join(' ') ?? step.text),
        );
      for (const [name, value] of /^(?:ARG|ENV)$/.test(step.keyword) ? assignments(step, variables) : []) {
        const chosen = step.keyword === 'ENV' ? value : (args.get(name) ?? value ?? globals.get(name) ?? null);
        if (chosen !== null) variables.set(name, chosen);
      }
    }
    return { layout, actions };
  };

  // A stage may fill a directory before it copies the project there, so a first walk only finds the roots.
  const actions = stages.flatMap((one) => {
    const { roots, directory } = walk(one, new Map()).layout;
    const hasApp = [...roots.values()].includes(app) || mapPath(roots, directory) !== null;
    if (one === wanted && directory !== '/' && !hasApp) roots.set(directory, app);
    const walked = walk(one, roots);
    layouts.set(one, walked.layout);
    return walked.actions;
  });
  return { actions, layout: layouts.get(wanted), lastStages: lineage(wanted) };
}
