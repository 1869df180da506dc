import { once } from 'node:events';
import { accessSync, closeSync, constants, fstatSync, openSync, rmSync, writeSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import {
  messageOf,
  O_PATH,
  type Outcome,
  ok,
  randomIds,
  refusal,
  refused,
  systemClock,
  systemTimers,
} from '@idunn/kernel';
import { readLines, writeLine } from '@idunn/kernel/helper';
import { MANIFEST } from '../layout.ts';
import { ACTIVATION_PREFIX, type FileServerProtocol as Protocol } from '../protocol.ts';
import { SiteListener } from './site.ts';

/** The descriptor on which the starter waits for one line. */
const READY_FD = 3;
/** The id of the user `nobody` and its group, on every Linux. */
const NOBODY = 65_534;
const LIMITS = { controlConnections: 16, logLines: 1_000, lookMs: 1_000, quietLooks: 8 } as const;

const text = { type: 'string', default: '' } as const;
const { control, build } = parseArgs({ options: { fleet: text, control: text, build: text } }).values;
const clock = systemClock();
const activation = randomIds.fresh(ACTIVATION_PREFIX);
const sites = new Map<string, SiteListener>();
const daemons = new Set<Socket>();
let logged = { lines: 0, last: '' };

function log(line: string): void {
  if (logged.lines >= LIMITS.logLines || logged.last === line) return;
  logged = { lines: logged.lines + 1, last: line };
  process.stderr.write(`${new Date(clock.wallMs()).toISOString()} ${line}\n`);
}

type Handlers = {
  readonly [O in keyof Protocol['asks']]: (ask: Protocol['asks'][O]) => Promise<Outcome<Protocol['answers'][O]>>;
};

const handlers: Handlers = {
  hello: async () => ok({ pid: process.pid, build, activation }),
  async serve({ target, link, prefixes = [] }) {
    const site = sites.get(target) ?? new SiteListener(link, { activation, clock, log });
    sites.set(target, site);
    site.pointAt(link, prefixes);
    site.port.catch(() => sites.delete(target));
    return ok({ port: await site.port, activation });
  },
  async reach({ directory, link }) {
    try {
      accessSync(join(directory, MANIFEST), constants.R_OK);
      accessSync(dirname(link), constants.X_OK);
      return ok('reached');
    } catch (error) {
      const closed = [directory, dirname(link)].map(firstClosed).find(Boolean);
      const why = closed ? `may not pass through ${closed}` : `cannot read the release: ${messageOf(error)}`;
      return refused(refusal('site-path-closed', `The file server, user ${process.geteuid?.()}, ${why}.`));
    }
  },
  async forget({ target }) {
    sites.get(target)?.close();
    sites.delete(target);
    return ok('forgotten');
  },
  async stop() {
    setImmediate(() => process.exit(0));
    return ok('stopping');
  },
};

function firstClosed(path: string): string | null {
  try {
    accessSync(path, constants.X_OK);
    return null;
  } catch {
    return (path === '/' ? null : firstClosed(dirname(path))) ?? path;
  }
}

function converse(socket: Socket): void {
  daemons.add(socket);
  socket.on('error', () => undefined).on('close', () => daemons.delete(socket));
  readLines(socket, (message) => {
    const { id, op, ask } = Object(message) as { id: number; op: keyof Handlers; ask: never };
    void Promise.resolve()
      .then((): Promise<Outcome<unknown>> => handlers[op](ask))
      .catch((error: unknown) => refused(refusal('file-server-unreachable', `${op} failed: ${messageOf(error)}.`)))
      .then((outcome) => writeLine(socket, { id, ...outcome }));
  });
}

/**
 * Once its socket is deleted, no daemon can find this server again. It exits when the routes have moved to its
 * successor.
 */
function endWhenReplaced(socketFile: number, quiet: number): void {
  const isUsed = [...sites.values()].map((site) => site.takeUse()).includes(true);
  const isLeft = !isUsed && daemons.size === 0 && fstatSync(socketFile).nlink === 0;
  if (isLeft && quiet === LIMITS.quietLooks) process.exit(0);
  systemTimers.after(LIMITS.lookMs, () => endWhenReplaced(socketFile, isLeft ? quiet + 1 : 0));
}

process.stderr.on('error', () => undefined);
process.on('SIGHUP', () => undefined).umask(0o077);
rmSync(control, { force: true });
const server = createServer(converse).listen(control);
server.maxConnections = LIMITS.controlConnections;
await once(server, 'listening');
const socketFile = openSync(control, O_PATH);
// Root is needed only to load the code and create the socket, which the user `nobody` may be unable to reach. No port
// is open yet.
if (process.geteuid?.() === 0) {
  process.setgroups?.([]);
  process.setgid?.(NOBODY);
  process.setuid?.(NOBODY);
}
endWhenReplaced(socketFile, 0);
try {
  writeSync(READY_FD, `${JSON.stringify({ ready: { pid: process.pid } })}\n`);
  closeSync(READY_FD);
} catch {
  // The daemon that started this process has died. The next daemon finds the socket.
}
