import { closeSync, writeSync } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { FLEET_ENDED_STATUS } from '@idunn/client';
import { faultsOf, renderFaults } from '@idunn/config';
import {
  type Outcome,
  ok,
  ownUser,
  type Refusal,
  randomIds,
  refusal,
  refused,
  returnSpareMemory,
  StoreFault,
  systemClock,
  systemTimers,
} from '@idunn/kernel';
import { isCollectedHandle } from '@idunn/kernel/helper';
import { problemOf } from './access/api/answer.ts';
import { type DaemonHost, openDaemonContext } from './core/context.ts';
import { ending } from './core/ending.ts';
import { fileLog } from './core/file-log.ts';
import { notifyReady } from './core/systemd.ts';
import { wireDaemon } from './core/wiring.ts';
import { MACHINE } from './hosts/machine.ts';

const USAGE = 'usage: main.js --fleet DIRECTORY [--ready-descriptor NUMBER | --systemd]\n';

const { values } = parseArgs({
  options: { fleet: { type: 'string' }, 'ready-descriptor': { type: 'string' }, systemd: { type: 'boolean' } },
});
if (values.fleet === undefined) {
  process.stderr.write(USAGE);
  process.exit(2);
}
const readyDescriptor = values['ready-descriptor'] === undefined ? null : Number(values['ready-descriptor']);

// Hide the socket from child processes, so that none can notify systemd as the daemon.
const notifySocket = process.env['NOTIFY_SOCKET'];
delete process.env['NOTIFY_SOCKET'];

/** Reports the startup result, once, to the process that started the daemon. Ignores a starter that has exited. */
function tellStarter(text: string): void {
  if (readyDescriptor === null) return;
  try {
    writeSync(readyDescriptor, text);
    closeSync(readyDescriptor);
  } catch {
    // The starter has exited.
  }
}

function fail(why: Refusal): never {
  const faults = faultsOf(why);
  process.stderr.write(`${why.code}: ${why.reason}\n`);
  if (faults.length > 0) process.stderr.write(`\n${renderFaults(faults)}\n\n`);
  process.stderr.write(`what to do: ${why.remedy}\n`);
  tellStarter(JSON.stringify(problemOf(why)));
  process.exit(1);
}

// Tighten the inherited umask, so that other users cannot write to files of Idunn or its programs.
process.umask(process.umask(0o077) | 0o022);

// Ignore write errors, because the disk behind stdout or stderr may be full.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);

// Hide warnings about experimental Node features. We use them deliberately, and they would only clutter the log.
process.removeAllListeners('warning').on('warning', ({ name, message }) => {
  if (name !== 'ExperimentalWarning') process.stderr.write(`${name}: ${message}\n`);
});

const machine: DaemonHost = {
  name: MACHINE,
  account: { root: process.geteuid?.() === 0, home: homedir(), environment: process.env },
  user: ownUser(),
  clock: systemClock(),
  timers: systemTimers,
  ids: randomIds,
};

async function serve(directory: string): Promise<Outcome<'serving'>> {
  const context = await openDaemonContext(directory, machine, fileLog);
  if (!context.ok) return context;
  const { log, fleet, operatorSocket } = context.value;
  let status = 0;
  let stopping = false;
  const daemon = await wireDaemon(context.value, () => {
    if (values.systemd === true) status = FLEET_ENDED_STATUS;
    end();
  });
  if (!daemon.ok) {
    await context.value.store.close();
    return daemon;
  }
  const end: () => void = ending({
    timers: machine.timers,
    stop: () => {
      stopping = true;
      log.info('stopping; what runs stays up');
      return daemon.value.stop();
    },
    ended: () => {
      log.info('stopped');
      process.exit(status);
    },
    force: (afterMs) => {
      log.fatal({ afterMs }, 'shutdown is stuck; the daemon exits anyway');
      process.kill(process.pid, 'SIGKILL');
    },
  });
  process.on('SIGTERM', end).on('SIGINT', end);
  process.on('SIGHUP', () => undefined);
  process.on('uncaughtException', (error) => {
    if (isCollectedHandle(error)) return log.error({ err: error }, 'a job left a file open; it is closed now');
    // An internal error. Exit, and the next daemon resumes from the records (I6).
    log.fatal({ err: error }, 'the daemon exits after an internal error');
    process.stderr.write(`${error.stack ?? error.message}\n`);
    process.exit(70);
  });
  const started = await daemon.value.start().catch((error: unknown) => {
    // A stop during startup, such as a shutdown during boot, may close resources that the start still needs.
    if (!stopping) throw error;
    return null;
  });
  if (started === null || stopping) return ok('serving');
  if (!started.ok) {
    await daemon.value.stop();
    return started;
  }
  log.info({ fleet: fleet.last.fleet.id, socket: operatorSocket }, 'serving');
  if (readyDescriptor === null) process.stdout.write(`serving ${fleet.last.fleet.id} on ${operatorSocket}\n`);
  tellStarter('ready');
  if (values.systemd === true) {
    await notifyReady(notifySocket).catch((err: unknown) => log.error({ err }, 'systemd was not told of the start'));
  }
  return ok('serving');
}

/**
 * Converts unreadable records (F28) and system call errors into a startup refusal with a code. Any other error is our
 * bug, and is rethrown with its stack trace.
 */
function groundRefusal(error: unknown): Outcome<never> {
  if (error instanceof StoreFault) return refused(refusal(error.code, error.message));
  if (error instanceof Error && 'syscall' in error) return refused(refusal('files-unusable', error.message));
  throw error;
}

const served = await serve(resolve(values.fleet)).catch(groundRefusal);
if (!served.ok) fail(served.refusal);
returnSpareMemory();
