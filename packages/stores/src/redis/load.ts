import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Plan } from '@idunn/config';
import { messageOf, type Outcome, ok, pause, refusal, refused, SERVER_MEMORY_LIMIT, type Timers } from '@idunn/kernel';
import { serverSandbox } from '@idunn/system/sandbox/server';
import { launchServer } from '../server/temporary.ts';

const LOOK_EVERY_MS = 50;
const MIB = 1_048_576;

interface LoadOrder {
  /** The operator's name for the dump, which lies in `data`. */
  readonly file: string;
  readonly plan: Plan;
  readonly program: string;
  readonly data: string;
  readonly sockets: string;
}

/** Starts a temporary server on a dump, and returns its socket once all is loaded. `undo` ends the server. */
export async function loadDump(
  order: LoadOrder,
  { undo, timers, signal }: Readonly<{ undo: AsyncDisposableStack; timers: Timers; signal: AbortSignal }>,
): Promise<Outcome<string>> {
  const { plan, program, data, sockets } = order;
  const path = join(sockets, 'redis');
  const argv = [program, '--port', '0', '--unixsocket', path, '--dir', data, '--save', '', ...limitsOf(plan)];
  const sandbox = await serverSandbox(program, [data, sockets], plan.state?.isolated === true);
  const server = undo.use(
    launchServer(argv, { readyAt: 'DB loaded from disk', logsTo: 'stdout', endedBy: 'KILL', sandbox }, signal),
  );
  const loaded = server.ready.then(
    () => ok(path),
    (error: unknown) => notLoaded(order, messageOf(error)),
  );
  // A server ignores its limit while it loads, and would fill the machine's memory.
  for (;;) {
    const ended = await Promise.race([loaded, pause(timers, LOOK_EVERY_MS).then(() => null)]);
    signal.throwIfAborted();
    const limitBytes = await exceededLimit(path);
    if (limitBytes !== null) return tooLarge(order, limitBytes);
    if (ended !== null) return ended;
  }
}

/** The live server's options that decide what it can load. */
function limitsOf({ launch }: Plan): readonly string[] {
  const options = launch.environment['SERVER_OPTIONS'];
  const own = options !== undefined && 'literal' in options ? options.literal : '';
  const limits = own.match(/--(?:maxmemory|databases|loadmodule)\s+\S+/g) ?? [];
  return ['--maxmemory', SERVER_MEMORY_LIMIT, ...limits.flatMap((option) => option.split(/\s+/))];
}

/** The server's limit of memory in bytes, if it says that it uses more. */
async function exceededLimit(path: string): Promise<number | null> {
  const socket = connect(path);
  socket.write('INFO memory\r\nQUIT\r\n');
  const answer = await text(socket).catch(() => '');
  const bytesOf = (name: string): number => Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(answer)?.[1] ?? 0);
  const limitBytes = bytesOf('maxmemory');
  return limitBytes > 0 && bytesOf('used_memory') > limitBytes ? limitBytes : null;
}

function tooLarge({ file, plan: { target } }: LoadOrder, limitBytes: number): Outcome<never> {
  const limit = Math.ceil(limitBytes / MIB);
  const reason = `${file} needs more memory than the ${limit} MiB of ${target}, which would then refuse every write.`;
  const command = `idunn env set ${target} SERVER_OPTIONS='--maxmemory ${2 * limit}mb'`;
  const remedy = `If the machine has room, raise the limit: ${command}`;
  return refused(refusal('backup-not-accepted', reason, { remedy }));
}

/** Explains the server's own log. */
function notLoaded({ file, plan: { target, tools } }: LoadOrder, log: string): Outcome<never> {
  const unfit = (because: string, remedy: string): Outcome<never> =>
    refused(refusal('backup-not-accepted', `${file} ${because}.`, { remedy }));
  if (/handle RDB format version|Wrong signature/.test(log)) {
    return unfit(
      `is in a format that ${tools?.[0]?.name} ${tools?.[0]?.version} does not read`,
      'Add a server of the product that wrote it, in that version or a newer one: idunn add --help.',
    );
  }
  if (/module data/.test(log))
    return unfit(
      `has data of a module that ${target} lacks`,
      'Run the image that wrote it: idunn up NAME --image IMAGE.',
    );
  if (/more than \d+ databases/.test(log))
    return unfit(
      `uses more databases than ${target} has`,
      `Run idunn env set ${target} SERVER_OPTIONS='--databases 256'.`,
    );
  if (!/RDB|[Ss]hort read|loading the DB|BUG REPORT/.test(log))
    return refused(refusal('backup-unreadable', `${file} could not be loaded: ${log}.`));
  const remedy = 'Make it again with redis-cli --rdb dump.rdb, and copy all of it.';
  return refused(refusal('backup-damaged', `${file} is cut off or damaged.`, { remedy }));
}
