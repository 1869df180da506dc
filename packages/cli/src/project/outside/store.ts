// Writes a folder's inputs into the binding and the secrets of its project.
import { type Answer, answered, type ChangeProjectRequest } from '@idunn/client';
import { secretOfFile } from '@idunn/init';
import { MOUNT_MODES_FILE, mountModesFile } from '@idunn/kernel/text';
import { type Interview, storeVariables } from '../values.ts';
import type { FolderComparison } from './folder.ts';
import type { InputChange } from './input.ts';
import { type EnvInputs, namesOnServer } from './variables.ts';

type Server = FolderComparison['server'];

const only = <Kind extends InputChange['kind']>(changes: readonly InputChange[], kind: Kind) =>
  changes.filter((change): change is Extract<InputChange, { kind: Kind }> => change.kind === kind);

export async function storeChanges(
  interview: Pick<Interview, 'context' | 'target'>,
  server: Server,
  envFiles: EnvInputs['files'],
  changes: readonly InputChange[],
): Promise<Answer<unknown>> {
  const { context, target } = interview;
  const variables = variablesAfter(envFiles, changes);
  const { untracked, secrets } = filesAfter(server, changes);
  const profiles = only(changes, 'profile').map(({ name }) => name);
  const [composeFiles] = only(changes, 'compose-files');
  const request: ChangeProjectRequest = {
    untracked: { ...listsAfter(server, envFiles, changes, variables), ...untracked },
    removedFiles: only(changes, 'file').flatMap(({ path, bytes }) => (bytes === null ? path : [])),
    ...(profiles.length > 0 && { profiles: [...new Set([...server.profiles, ...profiles])] }),
    ...(composeFiles && { files: [...composeFiles.files] }),
  };

  // Store the variables first, because the daemon also writes them into a `.env` that is stored whole.
  const saved = await storeVariables(interview, variables);
  // Name the secrets in the binding before storing them, so that discarding a draft also deletes them.
  const changed = saved.ok ? await context.client.changeProject(target, request) : saved;
  for (const secret of changed.ok ? secrets : []) {
    const stored = await context.client.setSecrets(target, { secrets: [secret] });
    if (!stored.ok) return stored;
  }
  return changed.ok ? answered(null) : changed;
}

/** The variables to set. A variable that one file has lost stays while another has it. */
function variablesAfter(
  envFiles: EnvInputs['files'],
  changes: readonly InputChange[],
): ReadonlyMap<string, string | null> {
  const isInFile = (name: string): boolean => [...envFiles.values()].some(({ names }) => names.includes(name));
  const effective = only(changes, 'variable').filter(({ name, value }) => value !== null || !isInFile(name));
  return new Map(effective.map(({ name, value }) => [name, value]));
}

function filesAfter(server: Server, changes: readonly InputChange[]) {
  const modes = only(changes, 'mode').map(({ path, text }) => [path, text]);
  const modesFile = Buffer.from(mountModesFile({ ...server.modes, ...Object.fromEntries(modes) }));
  const files = new Map(only(changes, 'file').map(({ path, bytes }) => [path, bytes]));
  if (modes.length > 0) files.set(MOUNT_MODES_FILE, modesFile);

  const taken = Object.values(server.untracked).flatMap((file) => ('secret' in file ? file.secret : []));
  const untracked: NonNullable<ChangeProjectRequest['untracked']> = {};
  const secrets: { name: string; value: string }[] = [];
  for (const [path, bytes] of files) {
    // A secret cannot be empty, so an empty file is stored as an env file without variables.
    if (bytes?.length === 0) untracked[path] = { variables: [] };
    if (bytes === null || bytes.length === 0) continue;
    const before = server.untracked[path];
    const name = before && 'secret' in before ? before.secret : secretOfFile(path, taken);
    taken.push(name);
    untracked[path] = { secret: name };
    secrets.push({ name, value: bytes.toString('base64') });
  }
  return { untracked, secrets };
}

/**
 * Lists the variables of each env file. A file stays unlisted while it gets the right ones anyway, because only such a
 * file gets a variable that the operator sets later.
 */
function listsAfter(
  server: Server,
  envFiles: EnvInputs['files'],
  changes: readonly InputChange[],
  variables: ReadonlyMap<string, string | null>,
): Record<string, { variables: string[] }> {
  const all = [...new Set([...Object.keys(server.variables), ...variables.keys()])].filter(
    (name) => variables.get(name) !== null,
  );
  const wanted = new Map<string, readonly string[]>();
  for (const [path, { use, names }] of envFiles) {
    const own = only(changes, 'variable').filter((change) => change.path === path);
    const isFresh = only(changes, 'list').some((change) => change.path === path);
    const isUnknown = use === 'listed' && server.untracked[path] === undefined;
    if (use === 'interpolated' || (isUnknown && own.length === 0)) continue;
    const before = isFresh || isUnknown ? names : namesOnServer(server, path, use);
    const has = (name: string): boolean => {
      const change = own.find((one) => one.name === name);
      return change === undefined ? before.includes(name) : change.value !== null;
    };
    wanted.set(path, all.filter(has));
  }

  const lists = new Map(
    Object.entries(server.untracked).flatMap(([path, file]) => ('variables' in file ? [[path, file.variables]] : [])),
  );
  for (const { path } of only(changes, 'file')) lists.delete(path);
  for (const [path, names] of wanted)
    if (lists.has(path) || envFiles.get(path)?.use === 'listed') lists.set(path, names);
  const isWrong = ([path, names]: readonly [string, readonly string[]]): boolean => {
    const listed = [...lists.values()].flat();
    return !lists.has(path) && all.some((name) => names.includes(name) === listed.includes(name));
  };
  // Listing one file changes what the others get, so look again after each.
  for (let wrong = [...wanted].findLast(isWrong); wrong; wrong = [...wanted].findLast(isWrong)) lists.set(...wrong);
  return Object.fromEntries([...lists].map(([path, names]) => [path, { variables: [...names] }]));
}
