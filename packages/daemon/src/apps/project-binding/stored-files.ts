// Reads and edits the files of a project that has no repository.
import type { Requester } from '@idunn/authority';
import { blobIdOf, packSnapshot, pathsOf, projectChoices } from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { SNAPSHOT_ROOT } from '@idunn/kernel/text';
import type { EditProjectRequest, StoredFile } from '@idunn/schemas';
import type { ApiReply } from '../../access/api/serve.ts';
import { pushParts } from '../../deploy/pushes.ts';
import { recordGrant } from '../new-service/add.ts';
import type { ProjectDeps } from './change.ts';
import { machineGrantsOf } from './machine-grants.ts';
import { hasNoRepository } from './stage.ts';

type Stored = ApiReply<'readProject'>;

export async function readProject(
  { context, drivers }: ProjectDeps,
  target: string,
  signal: AbortSignal,
): Promise<Outcome<Stored>> {
  const reading = await context.fleet.readFor(target);
  if (!reading.ok) return reading;
  const binding = reading.value.fleet.bindings.get(target)?.binding;
  if (binding?.compose === undefined || !hasNoRepository(binding)) {
    const remedy = 'Change the files in its repository.';
    return refused(refusal('request-invalid', `${target} was not deployed from a folder or the page.`, { remedy }));
  }
  const { files: composeFiles = [], dockerfile } = binding.compose;
  const namedFiles = dockerfile === undefined ? composeFiles : [dockerfile];
  const choose = (paths: readonly string[]): readonly string[] =>
    namedFiles.length > 0 ? namedFiles : projectChoices(paths, '').choices.slice(0, 1).flatMap(pathsOf);
  const read = await drivers.source.readPushed(target, choose, signal);
  if (!read.ok) return read;
  const { author, ...version } = read.value ?? { commit: SNAPSHOT_ROOT, author: '', files: [], texts: [] };
  return ok({
    schema: 'idunn.stored-project/v1',
    target,
    ...version,
    isFromPage: author === 'page',
    namedFiles,
    machineGrants: machineGrantsOf(binding),
  });
}

/** Stores the edited files as a new version of the project, and deploys nothing. */
export async function editProject(
  deps: ProjectDeps,
  target: string,
  { commit, texts }: EditProjectRequest,
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<Stored>> {
  const read = await readProject(deps, target, signal);
  if (!read.ok) return read;
  const stored = read.value;
  if (stored.machineGrants.length > 0) {
    const reason = `The page cannot edit ${target}, as it reaches the machine: ${stored.machineGrants.join(', ')}.`;
    return refused(refusal('role-insufficient', reason, { remedy: `Run idunn up ${target} --compose FILE` }));
  }

  const changed = texts.filter(
    ({ path, text }) => !stored.texts.some((file) => file.path === path && file.text === text),
  );
  if (changed.length === 0) return read;
  if (commit !== stored.commit) {
    const remedy = 'Copy your text, load the page again, and repeat your change.';
    return refused(refusal('state-changed', `Somebody has changed the files of ${target} meanwhile.`, { remedy }));
  }
  const unknownFile = changed.find(({ path }) => !stored.texts.some((file) => file.path === path));
  if (unknownFile !== undefined)
    return refused(refusal('request-invalid', `${unknownFile.path} is no compose file of ${target}.`));

  const saved = await storeTexts(deps, stored, changed, signal);
  if (!saved.ok) return saved;
  await recordGrant(deps.context, by, { kind: 'project.edited', subject: target, body: { commit: saved.value } });
  return readProject(deps, target, signal);
}

/** Pushes a commit with these texts and the parent's other files, and returns the commit's id. */
export async function storeTexts(
  { context, drivers }: ProjectDeps,
  { target, commit: parent, files }: Pick<Stored, 'target' | 'commit' | 'files'>,
  texts: Stored['texts'],
  signal: AbortSignal,
  subject = `${files.length === 0 ? 'Add' : 'Change'} ${texts.map(({ path }) => path).join(', ')} in the page`,
): Promise<Outcome<string>> {
  const contents = new Map(texts.map(({ path, text }) => [path, Buffer.from(text)]));
  const written = Array.from(contents, ([path, bytes]): StoredFile => ({ path, mode: '100644', id: blobIdOf(bytes) }));
  const { commit, pack } = packSnapshot({
    parent,
    files: [...files.filter(({ path }) => !contents.has(path)), ...written],
    contents: [...contents.values()],
    author: 'page',
    subject,
    atMs: context.machine.clock.wallMs(),
  });
  const pushed = await pushParts(context, drivers.source).take({ target, commit, preview: false }, pack, signal);
  return pushed.ok ? ok(commit) : pushed;
}
