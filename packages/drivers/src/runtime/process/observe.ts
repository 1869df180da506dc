import { readlink, stat } from 'node:fs/promises';
import type { ProcessHandle } from '@idunn/authority';
import {
  absent,
  type Digest,
  digestJson,
  type Evidence,
  messageOf,
  pause,
  seen,
  type Timers,
  unknown,
} from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { ObservedRuntime, ProcessIdentity } from '@idunn/readiness';
import { type Standpoint, vital } from '@idunn/system';
import type { FileDigests } from './file-digests.ts';
import { gateStateOf } from './gate/gate-state.ts';
import { asLaunched } from './launched.ts';
import type { ProcessFiles } from './process-files.ts';
import { readTicket, type Ticket } from './ticket.ts';

/** How long a wrapper such as `env` or `nice` may run between a start script and its program. */
const WRAPPER_MS = 100;

interface ObservationContext {
  readonly files: ProcessFiles;
  readonly digests: FileDigests;
  readonly from: Standpoint;
  readonly timers: Timers;
}

/** Observes what a handle's process executes (I2); `absent` if that process is gone. */
export async function observeProcess(
  handle: ProcessHandle,
  release: Digest,
  context: ObservationContext,
): Promise<Evidence<ObservedRuntime<ProcessIdentity>>> {
  const checked = checkProcess(handle, release, context.from, () => readTicket(context.files));
  if (checked.kind !== 'seen') return checked;
  const ticket = checked.value;
  const observed = await readRuntime(handle, ticket, context);
  if (ticket.becomes === undefined || observed.kind !== 'seen') return observed;
  const { argv, gate } = observed.value;
  if (argv === ticket.argv || gate !== undefined) return observed;
  // Check again, so that a short-lived wrapper is not reported as the wrong program.
  await pause(context.timers, WRAPPER_MS);
  const again = await readRuntime(handle, ticket, context);
  // If the argv has changed again and is still not the program's, the process is passing through wrappers.
  return again.kind === 'seen' && again.value.argv !== argv && again.value.argv !== ticket.argv
    ? unknown(`${MARKS.startScript} is on the way to its program`)
    : again;
}

/** The ticket of a process that lives now and was started from this release. */
export function checkProcess(
  handle: ProcessHandle,
  release: Digest,
  from: Standpoint,
  read: () => ReturnType<typeof readTicket>,
): Evidence<Ticket> {
  const living = vital(handle.identity, from);
  if (living.kind !== 'seen') return living;
  const ticket = read();
  if (ticket === null || ticket === 'damaged') return unknown(`the ticket of ${handle.activation} cannot be read`);
  return ticket.release === release ? seen(ticket) : unknown(`it was started from release ${ticket.release}`);
}

/**
 * Reads the executable, argv and entry file of the program or its waiting launcher. Checks the process identity before
 * and after.
 */
async function readRuntime(
  { identity }: ProcessHandle,
  ticket: Ticket,
  { files, digests, from }: ObservationContext,
): Promise<Evidence<ObservedRuntime<ProcessIdentity>>> {
  try {
    const executablePath = `/proc/${identity.pid}/exe`;
    const before = await gateStateOf(identity.pid, ticket, files);
    if (before.kind !== 'seen') return before;
    const { standing, words } = before.value;
    if (standing === 'program' && ticket.image !== undefined) {
      // The executable is not checked, because an image's entrypoint may exec any program in the image. The manager
      // reports a replaced container.
      const alive = vital(identity, from);
      return alive.kind === 'seen'
        ? seen({ identity, entry: null, executable: ticket.image, argv: ticket.argv })
        : alive;
    }

    const entryPath = standing === 'waiting' && ticket.gate !== undefined ? ticket.gate.launcher.entry : ticket.entry;
    const [executable, entry] = await Promise.all([
      digests.of(executablePath),
      // Under a manager, read the entry through the process's root, because its mounts may differ from the daemon's.
      entryPath === null ? null : digests.of(`${ticket.manager ? `/proc/${identity.pid}/root` : ''}${entryPath}`),
    ]);
    const executableNow = await stat(executablePath, { bigint: true });
    if (String(executableNow.dev) !== executable.device || String(executableNow.ino) !== executable.inode) {
      return unknown('it became another program while it was observed');
    }

    const program =
      standing === 'waiting'
        ? { executable: executable.digest, argv: digestJson(words), gate: standing }
        : asLaunched(
            { executable: executable.digest, words, cwd: await readlink(`/proc/${identity.pid}/cwd`) },
            ticket,
          );
    if (program === 'becoming') return unknown(`${MARKS.startScript} has not ended in exec yet`);

    // The launcher and the program may share one executable. An unchanged argv proves which one was read.
    const after = await gateStateOf(identity.pid, ticket, files);
    if (after.kind !== 'seen') return after;
    if (digestJson(after.value.words) !== digestJson(words))
      return unknown('it became another program while it was observed');
    const alive = vital(identity, from);
    return alive.kind === 'seen' ? seen({ identity, entry, ...program }) : alive;
  } catch (error) {
    // A read error is expected if the process has died.
    return vital(identity, from).kind === 'absent' ? absent : unknown(messageOf(error));
  }
}
