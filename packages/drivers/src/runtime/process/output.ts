import { spawn } from 'node:child_process';
import { chmodSync, closeSync, constants, openSync } from 'node:fs';
import { type Outcome, ok, pause, type Timers } from '@idunn/kernel';
import { isErrno } from '../../system/errors.ts';
import { makeFifo, unlinkIfThere } from '../../system/files.ts';
import { bornInside } from '../../system/linux/control-group.ts';
import type { ProcessManager } from '../supervisor/manager.ts';
import type { StartRequest } from '../supervisor/start-request.ts';
import { helperGroups } from './delegated-group.ts';
import type { Birth } from './launch.ts';
import type { ProcessDriverOptions } from './options.ts';
import type { ProcessFiles } from './process-files.ts';
import { notStartable } from './program-file.ts';

/**
 * A program writes into a fifo, and a relay appends that to its log. Were the log itself its output, opening
 * `/dev/stderr` would open that file again: another user may not, and `> /dev/stderr` would empty it.
 *
 * The relay needs no daemon, and ends when the last writer has gone. `cat` ends on a full disk, and the program must
 * not meet a closed pipe then: hence the loop, the one thing that needs a shell. Its text is fixed. It ignores the
 * signals of a shutdown, to keep the program's last lines.
 */
const RELAY = 'until cat || [ $? = 127 ]; do :; done';
const SHELL = '/bin/sh';
const DEAF = 'trap "" HUP INT TERM';
/** Opening a fifo waits for its first writer. */
const AWAIT_WRITER = 'exec < "$1"';
/** Before the relay. With SIGPIPE ignored, `tee` goes on feeding the relay where the journal is away. */
const ALSO_TO_JOURNAL = 'trap "" PIPE; { tee /dev/fd/3 | systemd-cat --identifier="$2" --level-prefix=false; } 3>&1 |';

/** Between two looks at a relay that is about to end, in milliseconds. */
const LOOK_MS = 2;
/** How long a relay is waited for, in milliseconds. A child that has escaped its program may keep it for ever. */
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
  // While both ends are open here, no other open waits.
  using both = opened(files.output, constants.O_RDWR);
  using input = opened(`/proc/self/fd/${both.descriptor}`, constants.O_RDONLY);
  const isRelayed = startRelay([`${DEAF}; ${RELAY}`, 'idunn-log'], input, log, options);
  const output = isRelayed ? opened(files.output, constants.O_WRONLY) : opened(log, 'a');
  return { ...output, stdio: ['ignore', output.descriptor, output.descriptor] };
}

/**
 * The same for a process that opens `files.output` itself, as the launcher in a container does. With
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

/** Call once the process has ended. Resolves when all that it wrote is in its log, and removes the fifo. */
export async function closeOutput({ output }: Files, timers: Timers): Promise<void> {
  for (let waitedMs = 0; waitedMs < RELAY_MS; waitedMs += LOOK_MS) {
    if (!hasReader(output)) return unlinkIfThere(output);
    await pause(timers, LOOK_MS);
  }
}

async function makeOutput({ output }: Files): Promise<void> {
  await unlinkIfThere(output);
  await makeFifo(output);
  // Its directory is private, so only who has it open can open it again. That may be any user that a program becomes.
  chmodSync(output, 0o666);
}

/** The relay stands outside the program's control group: no limit counts it, and no stop cuts it short. */
function startRelay(words: readonly string[], input: Opened, log: string, { delegated }: RelayOptions): boolean {
  using file = opened(log, 'a');
  const relay = bornInside(helperGroups(delegated ?? null), () =>
    spawn(SHELL, ['-c', ...words], {
      cwd: '/',
      env: { PATH: '/usr/bin:/bin:/run/current-system/sw/bin' },
      detached: true,
      stdio: [input.descriptor, file.descriptor, 'ignore'],
    }),
  );
  relay.on('error', () => {}).unref();
  return relay.pid !== undefined;
}

/** The look is also the first writer of a relay whose container never began, and so ends it. */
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
