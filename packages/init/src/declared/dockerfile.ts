import { posix } from 'node:path';
import {
  assignments,
  type Dockerfile,
  DockerfileFault,
  expandWords,
  jsonWords,
  originsOf,
  readDockerfile,
} from '@idunn/kernel/dockerfile';
import type { Facts } from '../facts.ts';
import { isWithin } from '../paths.ts';
import { type Described, describe } from './described.ts';
import { DOCKERFILES, FOR_DEVELOPMENT, FOR_OTHERS, FOR_PRODUCTION } from './files.ts';
import type { DeclaredBuild, DeploymentFile } from './model.ts';

export const MANIFEST =
  /^(?:package\.json|go\.mod|pyproject|requirements|Gemfile|Cargo|pom\.xml|build\.gradle|mix\.exs|composer)/;
/** How many Dockerfiles are compared. */
const CANDIDATES = 20;

/** A Dockerfile of the repository, and how it is built for a server. */
export interface FoundDockerfile {
  readonly path: string;
  readonly text: string;
  readonly context: string;
  readonly stage: string | undefined;
  readonly args: ReadonlyMap<string, string>;
  readonly registries: readonly string[];
  /** The paths that the build copies from its context. */
  readonly copied?: readonly string[];
  /** `null` if the file is malformed. */
  readonly image: Described | null;
  /**
   * A deployment file names this Dockerfile, or it builds the inspected directory. Any other Dockerfile may belong to
   * another program.
   */
  readonly isOfApp: boolean;
  /** The Dockerfile's path marks it as for development, and no deployment file names it. */
  readonly isForDevelopment: boolean;
  /** Why the Dockerfile yields no image for production, as a sentence that begins with its path; `null` if it does. */
  readonly obstacle: string | null;
}

/** The repository's Dockerfiles, the best for a server first. */
export function dockerfilesOf(facts: Facts, platform: DeploymentFile | null): readonly FoundDockerfile[] {
  const expectedPath = posix.join('.', platform?.build?.dockerfile ?? 'Dockerfile');
  // Each criterion outweighs all the later ones.
  const score = ({ path, isOfApp, isForDevelopment, image }: FoundDockerfile): number =>
    [
      platform?.build && path === expectedPath,
      isOfApp,
      !isForDevelopment,
      FOR_PRODUCTION.test(path),
      path === expectedPath,
      image?.ports.length,
    ].reduce<number>((sum, isMet) => sum * 2 + Number(!!isMet), 0);
  return facts.texts
    .filter(({ path }) => path === expectedPath || (DOCKERFILES.test(path) && !FOR_OTHERS.test(path)))
    .toSorted(
      (one, other) =>
        Number(other.path === expectedPath) - Number(one.path === expectedPath) || one.path.length - other.path.length,
    )
    .slice(0, CANDIDATES)
    .map(({ path, text }) => examine(facts, path, text, (path === expectedPath && platform?.build) || {}))
    .toSorted((one, other) => score(other) - score(one));
}

function examine(facts: Facts, path: string, text: string, build: DeclaredBuild): FoundDockerfile {
  const args = new Map(
    [...(build.args ?? [])].flatMap(([name, value]) => (value === null ? [] : [[name, value] as const])),
  );
  const folder = posix.dirname(path);
  const isNamedOrUsual = build.dockerfile !== undefined || folder === '.' || /^docker\/dockerfile$/i.test(path);
  const basics = {
    path,
    text,
    args,
    context: folder,
    stage: build.stage,
    registries: [],
    image: null,
    isOfApp: isNamedOrUsual,
    isForDevelopment: build.dockerfile === undefined && FOR_DEVELOPMENT.test(path),
  };

  try {
    const parsed = readDockerfile(text, { stage: build.stage, args, architecture: process.arch });
    const image = describe(parsed, path, args);
    const copied = copiedBy(parsed, args);
    const files = copied.filter((source) => !/^\.git(?:\/|$)/.test(source));
    // Unless a context is declared, try the top and the Dockerfile's folder. Take the first that has every copied file.
    const fromTop = !hasManifest(facts, folder) && (hasManifest(facts, '.') || /docker/i.test(folder));
    const likelyContexts = fromTop ? ['.', folder] : [folder, '.'];
    const contexts = build.context === undefined ? likelyContexts : [posix.join(build.context, '.')];
    const firstMissing = (context: string) => files.find((source) => !isInGit(facts, posix.join(context, source)));
    const context = contexts.find((candidate) => firstMissing(candidate) === undefined) ?? contexts[0] ?? '.';

    const bases = originsOf(parsed).flatMap((origin) => (origin.kind === 'image' ? origin.image : []));
    const [obstacle = null] = [
      basics.isForDevelopment && `${path} is for development`,
      firstMissing(context) !== undefined && `${path} copies ${firstMissing(context)}, which is not in Git`,
      /\blitefs mount\b/.test(image.command?.value ?? '') && `${path} runs LiteFS, which needs Fly.io`,
    ].filter((reason) => reason !== false);
    const isOfApp =
      isNamedOrUsual || (context === '.' && copied.some((source) => source === '.' || MANIFEST.test(source)));
    const registries = [...new Set(bases.map(({ registry }) => registry))];
    const examined = { ...basics, context, registries, copied, image };
    return { ...examined, isOfApp, obstacle };
  } catch (error) {
    if (!(error instanceof DockerfileFault)) throw error;
    return { ...basics, obstacle: `${path}:${error.line}: ${error.message}` };
  }
}

export const hasManifest = ({ tracked }: Facts, folder: string): boolean =>
  tracked.some((file) => posix.dirname(file) === folder && MANIFEST.test(posix.basename(file)));

/** The paths that the build copies from its context. A glob is reduced to its directory, the only certain part. */
const copiedBy = ({ stages, globals }: Dockerfile, args: ReadonlyMap<string, string>): readonly string[] =>
  stages.flatMap(({ instructions }) => {
    const variables = new Map(globals);
    return instructions.flatMap((instruction) => {
      for (const [name, value] of ['ARG', 'ENV'].includes(instruction.keyword)
        ? assignments(instruction, variables)
        : []) {
        variables.set(name, args.get(name) ?? value ?? variables.get(name) ?? '');
      }
      if (!['COPY', 'ADD'].includes(instruction.keyword) || instruction.flags.some(({ name }) => name === 'from'))
        return [];
      const sources = (jsonWords(instruction.text) ?? expandWords(instruction.text, variables, instruction.line)).slice(
        0,
        -1,
      );
      return sources
        .filter((word) => !/^<<|:/.test(word))
        .map((word) => posix.join('.', word.replace(/[^/]*[*?[$].*/, ''), '.'));
    });
  });

/** A path below a tracked entry counts too, because Git lists a submodule or a symlink without its contents. */
const isInGit = ({ tracked }: Facts, path: string): boolean =>
  path === '.' || path.startsWith('..') || tracked.some((file) => isWithin(file, path) || isWithin(path, file));
