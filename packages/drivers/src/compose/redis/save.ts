// Makes one Redis or Valkey write what it holds to its directory.
import { messageOf, pause, type Timers, within } from '@idunn/kernel';
import { SPARE_BYTES } from '../data/room.ts';
import type { RunInContainer } from '../postgres/containers.ts';
import { type ContainerSettings, passwordsOf } from './passwords.ts';
import type { RedisDirectory } from './processes.ts';

/** How long a whole save may take, and how long one command may. */
export const SAVE_LIMITS = { totalMs: 60_000, answerMs: 10_000 };
const LOOK_MS = { first: 25, most: 1_000 };
const PASSWORDS_LIMIT = 10;
const FILE_LIMIT_BYTES = 512 * 1_024;

export interface RedisServer {
  /** Runs a command in the server's container. */
  readonly run: RunInContainer;
  readonly client: readonly string[];
  readonly settings: ContainerSettings;
  readonly directory: RedisDirectory;
}

type Ask = (...command: readonly string[]) => Promise<string>;
type Info = Readonly<Record<string, string>>;

/**
 * Returns `null` once the server's files hold every write from before the call, or if it keeps no files. Otherwise it
 * returns the reason, which quotes no password. Never rejects. The caller must end the commands that still run.
 */
export async function saveServer(server: RedisServer, timers: Timers, limits = SAVE_LIMITS): Promise<string | null> {
  const ended = new AbortController();
  const run: RunInContainer = async (argv, options) => {
    ended.signal.throwIfAborted();
    const answer = await within(
      timers,
      limits.answerMs,
      server.run(argv, options).then((output) => ({ output })),
    );
    if (answer === 'late') throw new Error('it does not answer');
    return answer.output;
  };
  const saving = save({ ...server, run }, (ms) => pause(timers, ms, ended.signal)).then(() => null, messageOf);
  const result = await within(timers, limits.totalMs, saving);
  ended.abort();
  return result === 'late' ? `its save took more than ${limits.totalMs / 1_000} s` : result;
}

async function save(server: RedisServer, wait: (ms: number) => Promise<void>): Promise<void> {
  const { ask, info: first } = await logIn(server);
  // Such a server writes each change to its file before it answers, and never reads a dump.
  const isAppending = first['aof_enabled'] === '1';
  if (server.directory.kind === 'layer') {
    const hasKeys = Object.keys(first).some((name) => /^db\d+$/.test(name));
    if (hasKeys && (isAppending || (await savesByItself(ask))))
      throw new Error('its data lies outside its volumes. A stock image gets one at the next idunn restart');
    return;
  }
  if (isAppending || first['loading'] === '1' || isSaved(first) || !(await savesByItself(ask))) return;

  // A save that is already running may lack the latest writes, so wait for its end and start another.
  let hasStarted = false;
  for (let [info, lookMs] = [first, LOOK_MS.first]; ; lookMs = Math.min(2 * lookMs, LOOK_MS.most)) {
    if (info['rdb_bgsave_in_progress'] !== '1') {
      if (hasStarted && hasFailed(info)) return saveInForeground(ask);
      if (hasStarted || isSaved(info)) return;
      checkDirectory(server.directory, info);
      const reply = await ask('BGSAVE');
      hasStarted = reply.startsWith('Background saving started');
      if (!hasStarted && !/in progress|child process/.test(reply)) {
        if (hasFailed(infoIn(await ask('INFO')))) return saveInForeground(ask);
        throw new Error('it refuses the command BGSAVE');
      }
    }
    await wait(lookMs);
    info = infoIn(await ask('INFO'));
  }
}

const hasFailed = (info: Info): boolean => info['rdb_last_bgsave_status'] !== 'ok';

/**
 * After a failed `BGSAVE`, a server refuses every write until a save succeeds. The usual cause is that it lacked memory
 * for a second process. `SAVE` makes clients wait, but needs none.
 */
async function saveInForeground(ask: Ask): Promise<void> {
  if (!(await ask('SAVE')).startsWith('OK')) throw new Error('its save failed, as its log explains');
}

/** Throws if a save would fail. After a failed save, the server would refuse every write. */
function checkDirectory({ path, isClosed, freeBytes }: RedisDirectory, info: Info): void {
  if (isClosed) throw new Error(`its user may not write to ${path}`);
  if (Number(info['used_memory']) + SPARE_BYTES > freeBytes) throw new Error('the disk is too full');
}

const isSaved = (info: Info): boolean => info['rdb_changes_since_last_save'] === '0';

/** A server without save points is a cache. It would load a dump at its next start, however old that is by then. */
async function savesByItself(ask: Ask): Promise<boolean> {
  const [name, points = ''] = (await ask('CONFIG', 'GET', 'save')).split('\n');
  if (name !== 'save') throw new Error('it refuses the command CONFIG, which tells whether it is only a cache');
  return points.trim() !== '';
}

/** The password travels in the client's variables, because everybody on the machine can read a command line. */
async function logIn({ run, client, settings }: RedisServer): Promise<{ readonly ask: Ask; readonly info: Info }> {
  const read = (path: string) => run(['head', '-c', String(FILE_LIMIT_BYTES), '--', path]).catch(() => '');
  const tried = new Set<string>();
  async function* logins(): AsyncGenerator<Record<string, string>> {
    yield {};
    for await (const password of passwordsOf(settings, read)) {
      if (tried.size === PASSWORDS_LIMIT) return;
      if (password === '' || tried.has(password)) continue;
      tried.add(password);
      yield { REDISCLI_AUTH: password, VALKEYCLI_AUTH: password };
    }
  }
  for await (const variables of logins()) {
    const ask: Ask = (...command) =>
      run([...client, '--raw', ...command], { variables }).catch((error: unknown) => {
        // Some clients exit with 1 after a refusal. Their output is never passed on, because it may quote a password.
        if (/\b(?:NOAUTH|WRONGPASS)\b/.test(messageOf(error))) return 'NOAUTH';
        if (/^(?:ERR|NOPERM)\b/.test(messageOf(error))) return messageOf(error);
        throw new Error(`${client[0]} got no answer from it`);
      });
    const reply = await ask('INFO');
    if (!reply.startsWith('NOAUTH')) return { ask, info: infoIn(reply) };
  }
  throw new Error('Idunn does not find its password, so give its container the variable REDIS_PASSWORD');
}

function infoIn(reply: string): Info {
  const info = Object.fromEntries([...reply.matchAll(/^(\w+):(.*)$/gm)].map(([, name, value]) => [name, value]));
  if (info['rdb_changes_since_last_save'] === undefined) throw new Error('it refuses the command INFO');
  return info;
}
