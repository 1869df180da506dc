import { chmodSync, closeSync, constants, openSync } from 'node:fs';
import { isErrno, type Outcome, ok, pause, type Timers } from '@idunn/kernel';
import { spawnWithoutFork } from '@idunn/kernel/spawn';
import { bornInside } from '@idunn/system';
import { makeFifo, unlinkIfThere } from '@idunn/system/files';
import type { ProcessManager } from '../supervisor/manager.ts';
import type { StartRequest } from '../supervisor/start-request.ts';
import { helperGroups } from './delegated-group.ts';
import type { Birth } from './launch.ts';
import type { ProcessDriverOptions } from './options.ts';
import type { ProcessFiles } from './process-files.ts';
import { notStartable } from './program-file.ts';

/**
 * A program writes to a fifo, and a relay appends that to the log. With the log as its output, opening `/dev/stderr`
 * would reopen the log: another user may not, and `> /dev/stderr` would truncate it. The relay needs no daemon and
 * exits after the last writer. `cat` exits on a full disk, and the program must not get a broken pipe then, so this
 * fixed shell text restarts it. The relay ignores shutdown signals, to keep the program's last lines.
 */
const RELAY = 'until cat || [ $? = 127 ]; do :; done';
const SHELL = '/bin/sh';
const DEAF = 'trap "" HUP INT TERM';
/** Opening a fifo waits for its first writer. */
const AWAIT_WRITER = 'exec < "$1"';
/** A pipeline stage before the relay. With SIGPIPE ignored, `tee` keeps feeding the relay if the journal is down. */
const ALSO_TO_JOURNAL = 'trap "" PIPE; { tee /dev/fd/3 | systemd-cat --identifier="$2" --level-prefix=false; } 3>&1 |';

/** The polling interval for a relay that is about to exit. */
const LOOK_MS = 2;
/** The longest wait for a relay. A child that escaped its program could keep it open for ever. */
const RELAY_MS = 1_000;

type Files = Pick<ProcessFiles, 'output'>;
type RelayOptions = Pick<ProcessDriverOptions, 'delegated'>;

/** The standard streams of a process. Dispose of it once the process is spawned. */
export interface Output extends Disposable {
  readonly stdio: Birth['stdio'];
}

interface Opened extends Disposable {
  readonly descriptor: number;
}

export async function openOutput(files: Files, log: string, options: RelayOptions): Promise<Output> {
  await makeOutput(files);
  // Holding both ends open keeps the opens below from blocking.
  using both = opened(files.output, constants.O_RDWR);
  using input = opened(`/proc/self/fd/${both.descriptor}`, constants.O_RDONLY);
  const isRelayed = startRelay([`${DEAF}; ${RELAY}`, 'idunn-log'], input, log, options);
  const output = isRelayed ? opened(files.output, constants.O_WRONLY) : opened(log, 'a');
  return { ...output, stdio: ['ignore', output.descriptor, output.descriptor] };
}

/**
 * Starts a log relay for a process that opens `files.output` itself, as the launcher in a container does. With
 * `journalIdentifier`, systemd's journal gets a copy under that name.
 */
export async function offerOutput(
  files: Files,
  log: string,
  options: RelayOptions,
  journalIdentifier?: string,
): Promise<Outcome<'offered'>> {
  await makeOutput(files);
  using input = opened(files.output, constants.O_RDONLY | constants.O_NONBLOCK);
  const words =
    journalIdentifier === undefined
      ? [`${DEAF}; ${AWAIT_WRITER}; ${RELAY}`, 'idunn-log', files.output]
      : [`${DEAF}; ${AWAIT_WRITER}; ${ALSO_TO_JOURNAL} ${RELAY}`, 'idunn-log', files.output, journalIdentifier];
  return startRelay(words, input, log, options)
    ? ok('offered')
    : notStartable(SHELL, 'no process could be made for it');
}

/** Starts the relay that the processes of this manager need, if they need one. */
export async function offerOutputFor(
  { writesToFifo, copiesToJournal }: Pick<ProcessManager, 'writesToFifo' | 'copiesToJournal'>,
  files: Files,
  { target, log }: Pick<StartRequest, 'target' | 'log'>,
  options: RelayOptions,
): Promise<Outcome<unknown>> {
  return writesToFifo ? offerOutput(files, log, options, copiesToJournal && target) : ok(null);
}

/** Call after the process has exited. Resolves when all its output is in the log, and removes the fifo. */
export async function closeOutput({ output }: Files, timers: Timers): Promise<void> {
  for (let waitedMs = 0; waitedMs < RELAY_MS; waitedMs += LOOK_MS) {
    if (!hasReader(output)) return unlinkIfThere(output);
    await pause(timers, LOOK_MS);
  }
}

async function makeOutput({ output }: Files): Promise<void> {
  await unlinkIfThere(output);
  await makeFifo(output);
  // Safe, because the directory is private: only a process that holds the fifo can reopen it, under whatever user it
  // switches to.
  chmodSync(output, 0o666);
}

/** The relay runs outside the program's control group, so limits do not count it and a stop does not kill it. */
function startRelay(words: readonly string[], input: Opened, log: string, { delegated }: RelayOptions): boolean {
  using file = opened(log, 'a');
  const relay = bornInside(helperGroups(delegated ?? null), () =>
    spawnWithoutFork(SHELL, ['-c', ...words], {
      cwd: '/',
      env: { PATH: '/usr/bin:/bin:/run/current-system/sw/bin' },
      detached: true,
      stdio: [input.descriptor, file.descriptor, 'ignore'],
    }),
  );
  relay.on('error', () => {}).unref();
  return relay.pid !== undefined;
}

/** Opening the fifo also releases a relay whose container never started, which then exits. */
function hasReader(fifo: string): boolean {
  try {
    closeSync(openSync(fifo, constants.O_WRONLY | constants.O_NONBLOCK));
    return true;
  } catch (error) {
    if (isErrno(error, 'ENXIO', 'ENOENT')) return false;
    throw error;
  }
}

function opened(path: string, flags: number | 'a'): Opened {
  const descriptor = openSync(path, flags, 0o600);
  return { descriptor, [Symbol.dispose]: () => closeSync(descriptor) };
}
