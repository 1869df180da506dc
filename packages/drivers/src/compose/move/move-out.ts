// Adds to a backup's copy of the data a folder in which plain Compose runs the project.
import { chmod, rename, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { looksSecret, PROJECT_ARTIFACTS, projectOf } from '@idunn/config';
import { type Digest, messageOf } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { makeDirectory } from '@idunn/system/files';
import type { ComposeContext, ProjectRelease } from '../context.ts';
import { addImages } from '../images/in-backup.ts';
import { readImageList } from '../images/list.ts';
import { livePlacement, PLAIN_PATH, type ProjectPlacement } from '../names.ts';
import { dotEnvOf } from '../read/config.ts';
import { templateIn } from '../read/coolify/in-tree.ts';
import { templateEnvFile } from '../read/coolify/variables.ts';
import { editedEnvFile, envFileOf } from '../read/env-file.ts';
import { loadProject } from '../read/load.ts';
import { trackedText } from '../read/tree.ts';
import { withEdits } from '../run/file-edits.ts';
import { withHostnames } from '../run/hostnames.ts';
import { MODES } from '../run/pinned.ts';
import { rewriteModel } from '../run/rewrite.ts';
import { mapValues } from '../run/services.ts';
import { readLedger } from '../run/stored.ts';
import { syncFiles } from '../run/sync-files.ts';
import { resolveInTree } from '../run/tracked.ts';
import { splitUploads } from '../run/writable-uploads.ts';
import { isLargerThan } from '../trial/written.ts';
import { withEncodedPasswords } from './lone-services.ts';
import { mainFile, OVERRIDE_FILE, overrideFile, readme, SOURCE, TEMPLATE_FILE, templateFiles } from './plain-files.ts';

/** The largest source tree that a backup includes. Every backup holds its own copy of the tree. */
const SOURCE_LIMIT_BYTES = 256 * 1_024 ** 2;

interface CopiedData extends Omit<ProjectRelease, 'release'> {
  /** The release that the data belongs to, if it is retained. */
  readonly release: Digest | undefined;
  /** The directory of the copy. It has the layout of a state root. */
  readonly root: string;
}

/** Adds the folder for plain Compose to a backup. A failure is only a note, because the data matters more. */
export async function addPlainProject(
  context: ComposeContext,
  { target, release, launch, root }: CopiedData,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const placement = livePlacement(context, target, { root });
  const folder = join(placement.data, PLAIN_PATH);
  try {
    await removeTree(folder);
    if (release === undefined) throw new Error(`no release belongs to its data until you run idunn up ${target}`);
    await writeFolder(context, { target, release, launch }, placement, signal);
    return launch.isolated ? [] : await addImages(context, (await readImageList(context, release)) ?? {}, root, signal);
  } catch (error) {
    await removeTree(folder);
    return [`it has no files for plain Compose: ${messageOf(error).replace(/\.$/, '')}`];
  }
}

async function writeFolder(
  context: ComposeContext,
  { target, release, launch }: ProjectRelease,
  placement: ProjectPlacement,
  signal: AbortSignal,
): Promise<void> {
  const [tree, contract] = [context.artifactPath(release, PROJECT_ARTIFACTS.tree), projectOf(launch)];
  const [folder, secrets] = [join(placement.data, PLAIN_PATH), join(placement.privateDirectory, PLAIN_PATH)];
  const images = await readImageList(context, release);
  if (images === null || contract === null) throw new Error('its release is gone');
  const loaded = await loadProject(context, { target, launch, tree }, signal);
  if (!loaded.ok) throw new Error(loaded.refusal.reason);
  const { model: written, uploads } = loaded.value;
  const variables = withEncodedPasswords(contract, loaded.value.variables);
  const resolve = (path: string): string => resolveInTree(tree, path) ?? path;
  const storage = { placement, images, uploads: splitUploads(tree, loaded.value).uploads, resolve };
  const { hostnames } = await readLedger(placement);
  const model = withHostnames(rewriteModel(written, context.fleet, storage), { target, written }, hostnames);
  const profiles = contract.profiles.length > 0 && { COMPOSE_PROFILES: contract.profiles.join() };
  function plainValue(name: string): string {
    const value: string = Object(launch.environment[name]).literal ?? '';
    // The plan of an earlier version, or of a binding written by hand, may hold a password as text.
    return looksSecret(name, value) ? '' : value;
  }

  const [provided, dotEnv] = [new Map(uploads), dotEnvOf(contract)];
  const tracked = trackedText(tree, dotEnv);
  const isTracked = tracked !== null && tracked !== 'too-large';
  if (isTracked) provided.set(dotEnv, editedEnvFile(tracked.text, variables));
  for (const [path, bytes] of storage.uploads) provided.set(path, await withEdits(placement, path, bytes));
  await copySources(tree, folder);
  const template = await templateIn(tree, contract);
  const asEnvFile = (all: Record<string, string>): Buffer =>
    template ? templateEnvFile(template, all, target) : envFileOf(all);
  const files = [...contract.files, ...(template ? [join('..', TEMPLATE_FILE)] : [])];
  await writeFiles(folder, {
    ...(template && templateFiles(template, contract)),
    'compose.yaml': asJson(mainFile(target, { ...contract, files }, provided.has(dotEnv) ? [dotEnv] : [])),
    [OVERRIDE_FILE]: asJson(overrideFile({ contract, written, model, storage, defined: Object.keys(variables) })),
    '.env.example': asEnvFile({ ...profiles, ...mapValues(variables, (_, name) => plainValue(name)) }),
    'README.md': readme(target, [...uploads.keys()]),
  });
  await removeTree(secrets);
  await writeFiles(secrets, {
    '.env': asEnvFile({ ...profiles, ...variables }),
    ...Object.fromEntries([...provided].map(([path, bytes]) => [join(SOURCE, path), bytes])),
  });
  await symlink(secrets, join(folder, 'secrets'));
}

/**
 * Copies the release's source tree with the file modes of a clone. A release is read-only, which would break a build.
 */
async function copySources(tree: string, folder: string): Promise<void> {
  if (await isLargerThan(tree, SOURCE_LIMIT_BYTES)) {
    const text =
      'The commit is too large for a backup. Clone it into source. In backup.json, revision begins with it.\n';
    return writeFiles(folder, { [`${SOURCE}.txt`]: text });
  }
  const data = join(folder, 'draft');
  await makeDirectory(data);
  await syncFiles({ placement: { data, isCopy: true }, tree, roots: [''], id: SOURCE });
  await rename(join(data, 'files'), join(folder, SOURCE));
  await removeTree(data);
}

/** Formats a compose file as JSON, which is valid YAML. */
const asJson = (value: object): string => `${JSON.stringify(value, null, 2)}\n`;

/** Writes files that every container user can read. On the machine, only root can enter their directory. */
async function writeFiles(directory: string, files: Readonly<Record<string, string | Buffer>>): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    const file = join(directory, path);
    await makeDirectory(dirname(file));
    await writeFile(file, content);
    await chmod(file, MODES.file);
  }
}
