import { mkdir, readdir, rename, rm, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { askedEntry, type EngineApi, type Requester } from '@idunn/authority';
import { useradd } from '@idunn/init';
import { digestBytes, messageOf, type Outcome, ok, refusal, refused, StoreFault, writeNewFile } from '@idunn/kernel';
import { outputOf } from '@idunn/kernel/programs';
import { accountOf } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';
import type { Drafted } from './draft.ts';

export const USERADD = { limitMs: 30_000, env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' } };

/** Writes the binding that the operator previewed. It is written last, so that everything it names exists. */
export async function addService(
  context: DaemonContext,
  { draft, secrets, ...needs }: Drafted,
  seen: string,
  by: Requester,
): Promise<Outcome<Drafted['draft']>> {
  const { target, commit, digest, binding, obstacles, faults } = draft;
  if (obstacles[0] !== undefined) return refused(obstacles[0] as ReturnType<typeof refusal>);
  if (seen !== digest) return refused(refusal('service-draft-changed', `The draft of ${target} is another one now.`));
  if (faults[0] !== undefined)
    return refused(refusal('init-not-written', faults[0].message, { remedy: 'Fix the faults of the draft.' }));
  const values = Object.entries(secrets).map(([name, value]) => ({ name, bytes: Buffer.from(value) }));
  const stored = values.length === 0 ? null : await context.secrets.set(target, values, by);
  if (stored?.ok === false) return stored;
  const granted = await grantBinding(
    context,
    { ...needs, target, binding },
    { commit, digest: digestBytes(binding.text) },
    by,
  );
  return granted.ok ? ok(draft) : granted;
}

type EntryBody = Readonly<Record<string, string>>;

export async function recordGrant(
  { store, machine }: DaemonContext,
  by: Requester,
  what: { kind: string; subject: string; body: EntryBody },
): Promise<void> {
  const result = await store.commit({
    mutations: [],
    history: [askedEntry(by, { ...what, atMs: machine.clock.wallMs() })],
  });
  if (result.kind !== 'committed') throw new StoreFault('store-write-failed', `${what.kind}: ${result.kind}`);
}

/** Waits for the end of a transaction. */
export async function resultOf(engine: Pick<EngineApi, 'subscribe' | 'transaction'>, transaction: string) {
  const ended = Promise.withResolvers<void>();
  const unsubscribe = engine.subscribe((event) => {
    if (event.event === 'outcome' && event.transaction === transaction) ended.resolve();
  });
  if (!(await engine.transaction(transaction))?.result) await ended.promise;
  unsubscribe();
  return (await engine.transaction(transaction))?.result;
}

export async function makeStateDirectories([state, ...inside]: readonly string[]): Promise<void> {
  if (state === undefined) return;
  await mkdir(dirname(state), { recursive: true, mode: 0o711 });
  for (const one of [state, ...inside]) await mkdir(one, { recursive: true, mode: 0o700 });
}

/** Creates the users that are missing. The later ones join the group of the first. */
export async function makeUsers(users: readonly string[]): Promise<void> {
  for (const [at, name] of users.entries()) {
    const [program, ...words] = useradd(name, at === 0 ? null : (users[0] ?? null));
    if ((await accountOf(name)).kind !== 'seen') await outputOf(program, words, USERADD);
  }
}

type NewBinding = Omit<Drafted, 'draft' | 'secrets'> & Pick<Drafted['draft'], 'target' | 'binding'>;

/** Creates a binding with its users and directories. */
export async function grantBinding(
  context: DaemonContext,
  { target, binding, users, replaces, directories }: NewBinding,
  body: EntryBody,
  by: Requester,
): Promise<Outcome<unknown>> {
  const record = (kind: string): Promise<void> => recordGrant(context, by, { kind, subject: target, body });
  // Write the history first, so that no grant exists without an entry (I6).
  await record('binding.granted');
  try {
    await makeUsers(users);
    await makeStateDirectories(directories);
    await mkdir(dirname(binding.path), { recursive: true, mode: 0o755 });
    const file = replaces ? join(dirname(binding.path), `.${target}.adding`) : binding.path;
    if (replaces) await rm(file, { force: true });
    if ((await writeNewFile(file, binding.text, 0o600)) === 'exists') throw new Error(`${file} exists`);
    if (replaces) await rename(file, binding.path);
  } catch (error) {
    await record('binding.failed');
    const remedy = 'Fix that on the daemon’s machine and add it again, or use idunn init there.';
    return refused(refusal('init-not-written', messageOf(error), { remedy }));
  }
  return ok(await context.fleet.read());
}

export async function writeBinding(file: string, text: string): ReturnType<typeof writeNewFile> {
  await mkdir(dirname(file), { recursive: true, mode: 0o755 });
  return writeNewFile(file, text, 0o600);
}

export async function deleteBinding(file: string, stateRoot: string | undefined): Promise<void> {
  // The file goes last, because a repeat after a crash finds the directory only through it.
  if (stateRoot !== undefined) await removeEmpty(stateRoot);
  await rm(file);
}

/** Removes empty directories, and no file. Those that `addService` made would keep the name from being used again. */
async function removeEmpty(directory: string): Promise<void> {
  for (const entry of await readdir(directory, { withFileTypes: true }).catch(() => []))
    if (entry.isDirectory()) await removeEmpty(join(directory, entry.name));
  await rmdir(directory).catch(() => undefined);
}
