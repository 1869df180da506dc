import { posix } from 'node:path';
import { decodeText } from '@idunn/kernel';
import { type ComposeRequest, readComposeTexts } from './compose/files.ts';
import { DEPLOYMENT_FILES, IMAGE_SETTINGS, PROXY_SETTINGS, SUPERVISOR_FILES } from './declared/files.ts';
import { CODE, type Facts, type SourceText, type Workspace } from './facts.ts';
import { FRAMEWORKS } from './frameworks/index.ts';
import { STACKS } from './stacks/index.ts';
import { LOCKFILES } from './stacks/node/managers.ts';
import { TOP_VERSION_FILES, VERSION_FILES } from './versions/named.ts';
import { findWorkspace, WORKSPACE_FILES } from './workspace.ts';

/** Read limits. They are enough to see how a program starts, and prevent reading a whole monorepo. */
const READ_LIMITS = { files: 600, fileBytes: 256 * 1024, bytes: 16 * 1024 * 1024 };
/** A list of requirements with their hashes is far larger than a source file. */
const REQUIREMENTS = { path: /requirements[\w/-]*\.txt$|pnpm-lock\.yaml$/, fileBytes: 4 * 1024 * 1024 };
/** How a deployment file names a Dockerfile, which may have any name. */
const NAMES_DOCKERFILE = /\bdockerfile(?:Path)?[ \t]*[:=][ \t]*["']?([\w./-]+)/g;
const MANIFESTS: ReadonlySet<string> = new Set(['Procfile', '.env', ...STACKS.flatMap(({ manifests }) => manifests)]);
const SITE_SETTINGS = /^(?:config\/_default\/)?(?:hugo|config)\.(?:toml|ya?ml|json)$/;
const DECLARATION_FILES = [
  SITE_SETTINGS,
  PROXY_SETTINGS,
  /^(?:[^/]+\/){0,2}\.gitignore$/,
  VERSION_FILES,
  DEPLOYMENT_FILES,
  SUPERVISOR_FILES,
  IMAGE_SETTINGS,
  ...[...STACKS, ...FRAMEWORKS].flatMap(({ reads }) => reads ?? []),
];
const VENDORED_OR_BUILT = /(?:^|\/)(?:node_modules|vendor|third_party|dist|\.venv|venv)\//;

/** A work tree or a commit, seen from the program's directory. */
export interface ProgramTree extends Pick<Facts, 'prefix' | 'tracked'> {
  readonly executable: readonly string[];
  readonly compose?: ComposeRequest | undefined;
  /** All paths, relative to the repository root. */
  readonly everything: () => Promise<readonly string[]>;
  /** Reads a file by its path from the repository root. Returns `null` if it is not a file or exceeds the limit. */
  readonly read: (path: string, limitBytes: number) => Promise<Buffer | null>;
}

/** Reads the files that show how a program is built and started. */
export async function readSources(
  tree: ProgramTree,
): Promise<Pick<Facts, 'texts' | 'unread' | 'workspace' | 'compose'>> {
  const { prefix, tracked } = tree;
  const mayBeMember =
    prefix !== '' && tracked.includes('package.json') && !LOCKFILES.some((lockfile) => tracked.includes(lockfile));
  const everything = prefix === '' ? [] : await tree.everything();
  const manifests = await readTexts(tree.read, everything, (file) => mayBeMember && WORKSPACE_FILES.test(file));
  const workspace = findWorkspace(prefix, mayBeMember ? everything : [], manifests);

  const executables = new Set(tree.executable);
  const isDeclaration = (file: string): boolean =>
    MANIFESTS.has(posix.basename(file)) || DECLARATION_FILES.some((pattern) => pattern.test(file));
  // The code that opens the database or reads a variable may be in a package of the workspace.
  const shared = workspace === null ? [] : sharedFiles(workspace, prefix, everything);
  const read: ProgramTree['read'] = (file, limitBytes) => tree.read(posix.join(prefix, file), limitBytes);
  // Declarations have limits of their own, so that the sources of a large repository cannot crowd them out.
  const declarations = await readTexts(read, tracked, isDeclaration);
  const atTop = everything
    .filter((file) => TOP_VERSION_FILES.test(file))
    .map((file) => posix.relative(`/${prefix}`, `/${file}`));
  const isTracked = (file: string): boolean => tracked.includes(file) || everything.includes(posix.join(prefix, file));
  const compose = await readComposeTexts(read, isTracked, declarations, tree.compose);

  const dockerfilePaths = [...declarations, ...compose.texts].flatMap(({ text }) =>
    [...text.matchAll(NAMES_DOCKERFILE)].map(([, path]) => path),
  );
  const dockerfileNames = new Set(dockerfilePaths.map((path = '') => posix.basename(path)));
  const isCodeOrDockerfile = (file: string): boolean =>
    !isDeclaration(file) && (CODE.test(file) || executables.has(file) || dockerfileNames.has(posix.basename(file)));
  // An unread lockfile is not reported. It is often too large, and the manifest beside it says enough.
  const isMissed = (file: string): boolean =>
    isDeclaration(file) && !file.endsWith('.lock') && !VENDORED_OR_BUILT.test(file);
  return {
    unread: tracked.filter((file) => isMissed(file) && !declarations.some(({ path }) => path === file)),
    ...(workspace === null ? {} : { workspace }),
    ...(compose.chosen.length + compose.texts.length > 0 && { compose }),
    texts: [
      ...declarations,
      ...(await readTexts(read, atTop, () => true)),
      ...(await readTexts(read, tracked, isCodeOrDockerfile)),
      ...(await readTexts(read, shared, (file) => /\.[cm]?[jt]sx?$/.test(file))),
    ],
  };
}

/** The files of the workspace packages that the program needs at run time, relative to the program's directory. */
const sharedFiles = ({ needed }: Workspace, prefix: string, everything: readonly string[]): readonly string[] =>
  needed
    .filter(({ atRunTime }) => atRunTime)
    .flatMap(({ path }) => everything.filter((file) => file.startsWith(`${posix.join(prefix, path)}/`)))
    .map((file) => posix.relative(`/${prefix}`, `/${file}`));

async function readTexts(
  read: ProgramTree['read'],
  tracked: readonly string[],
  isWanted: (file: string) => boolean,
): Promise<SourceText[]> {
  const wanted = tracked
    .filter((file) => !VENDORED_OR_BUILT.test(file) && isWanted(file))
    .toSorted((a, b) => depth(a) - depth(b) || (a < b ? -1 : 1));
  const texts: SourceText[] = [];
  let bytes = 0;
  for (const file of wanted.slice(0, READ_LIMITS.files)) {
    const { fileBytes } = REQUIREMENTS.path.test(file) ? REQUIREMENTS : READ_LIMITS;
    const content = await read(file, Math.min(fileBytes, READ_LIMITS.bytes - bytes));
    if (content === null) continue;
    // Of pnpm's lockfile only the first line matters, which names the format.
    const source = file.endsWith('pnpm-lock.yaml') ? content.subarray(0, 40) : content;
    bytes += source.length;
    const decoded = decodeText(source);
    // Guesses use keywords that are the same in most encodings, so a file in a legacy encoding is still useful.
    texts.push({ path: file, text: 'fault' in decoded ? source.toString('utf8') : decoded.text });
  }
  return texts;
}

const depth = (file: string): number => file.split('/').length;
