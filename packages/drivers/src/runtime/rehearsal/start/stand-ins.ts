// P5: in a rehearsal, a link leads to an empty Redis, to the store's temporary server, or to a socket that hangs up.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { hasOwnNetwork } from '@idunn/config';
import { parseServer, type Refusal, refusal, refused, SERVERS } from '@idunn/kernel';
import { freePort } from '@idunn/system';
import { unlinkIfThere } from '@idunn/system/files';
import type { RunsAs } from '@idunn/system/user/setpriv';
import { forwardOf, passwordOf } from '../../process/database-relay/addresses.ts';
import type { ProcessFiles } from '../../process/process-files.ts';
import type { RunTask } from '../../process/tasks/task.ts';
import type { Forward, StartRequest } from '../../supervisor/start-request.ts';
import { HOSTED_REDIS, redisProgram, startEmptyRedis, toEmptyRedis } from './empty-redis.ts';

interface StandInOrder {
  readonly role: 'service' | 'task';
  readonly files: ProcessFiles;
  readonly runs: RunsAs | null;
  /** The program has only a loopback of its own. */
  readonly isOffline: boolean;
  /** The binding grants the rehearsal the network, and with it the live siblings. */
  readonly hasSiblings: boolean;
  /** Whether variables that name a hosted Redis lead to an empty one. */
  readonly replacesHosted: boolean;
}

export interface StandIns<Request> {
  readonly request: Request;
  readonly hasHostedRedis: boolean;
  /** Lets the stand-ins run for as long as the task does. */
  around(run: RunTask): RunTask;
  /** The absent links that the program has called, as `NAME:PORT`. */
  readonly called: ReadonlySet<string>;
}

/** A socket in a link's place. With a `program` it is an empty Redis, and without one it hangs up. */
type StandIn = Pick<Forward, 'path' | 'password'> & { readonly name: string; readonly program?: string | undefined };

/** Leads a request's links to stand-ins. None of them runs until the task that `around` returns does. */
export async function withStandIns<Request extends StartRequest>(
  request: Request,
  { role, files, runs, isOffline, hasSiblings, replacesHosted }: StandInOrder,
): Promise<StandIns<Request>> {
  const { launch, login, command } = request;
  const forwards: Forward[] = [];
  const standIns: StandIn[] = [];
  const called = new Set<string>();
  const nextPath = (): string => `${files.directory}/${standIns.length}.sock`;
  let { environment } = command;
  for (const link of launch.links ?? []) {
    const forward = forwardOf(launch, link, files, role);
    const server = parseServer(link.server);
    if (forward === null || (hasSiblings && server === null)) continue;
    const isQueue = server !== null && SERVERS[server.kind].store === null;
    const temporary = server === null || isQueue ? undefined : login?.socket;
    // On the machine's own loopback the live route has the port.
    const port = isOffline || hasOwnNetwork(launch) ? forward.port : await freePort();
    if (port !== forward.port) environment = movedPort(environment, forward, port);
    const path = temporary ?? nextPath();
    const name = `${link.name}:${link.port}`;
    forwards.push({ ...forward, port, path });
    if (temporary === undefined) {
      standIns.push({
        name,
        path,
        password: passwordOf(link, files),
        program: isQueue ? redisProgram(server) : undefined,
      });
    }
  }

  const hosted = replacesHosted && !standIns.some(({ program }) => program) ? toEmptyRedis(environment) : null;
  const program = hosted === null ? undefined : redisProgram();
  if (hosted !== null && program !== undefined) {
    environment = hosted;
    forwards.unshift({ ...HOSTED_REDIS, path: nextPath() });
    standIns.push({ name: 'Redis', path: nextPath(), program });
  }

  const around =
    (run: RunTask): RunTask =>
    async (signal) => {
      await using stack = new AsyncDisposableStack();
      for (const { name, program: server, ...at } of standIns) {
        await unlinkIfThere(at.path);
        if (server === undefined) {
          const absent = createServer((client) => {
            called.add(name);
            client.destroy();
          });
          await once(stack.use(absent).listen({ path: at.path, writableAll: true }), 'listening');
          continue;
        }
        const order = { id: request.activation.activation, runs, stack, isolated: launch.isolated !== undefined };
        const why = await startEmptyRedis(server, at, order);
        if (why !== null)
          return refused(refusal('rehearsal-failed', `${server} did not start in place of ${name}: ${why}`));
      }
      return await run(signal);
    };
  const changed = { ...request, forwards, command: { ...command, environment } };
  return { request: changed, hasHostedRedis: program !== undefined, around, called };
}

/**
 * Replaces a link's port in the variables. It changes only a whole value or an address, because a password may begin
 * with the same digits.
 */
function movedPort(
  environment: StartRequest['command']['environment'],
  from: Pick<Forward, 'host' | 'port'>,
  to: number,
) {
  const old = new RegExp(`^${from.port}$|(?<=(?:${from.host}]?|localhost):)${from.port}(?!\\d)`, 'g');
  return Object.fromEntries(Object.entries(environment).map(([name, value]) => [name, value.replaceAll(old, `${to}`)]));
}

export const absenceOf = (called: ReadonlySet<string>): string =>
  `It called ${[...called].join(' and ')}, and linked services are absent on a copy of the data.`;

/** Names the absent links as the likely cause of a failed start. */
export function withAbsence(why: Refusal, called: ReadonlySet<string>): Refusal {
  if (called.size === 0) return why;
  const remedy =
    'Let the app start and pass its health check without them. Or set network = true under [rehearsal] in the ' +
    'binding: the copy can then write to the live services, but still not to its own servers.';
  const detail = { ...Object(why.detail), absent: [...called] };
  return { ...why, reason: `${why.reason} ${absenceOf(called)}`, remedy, detail };
}
