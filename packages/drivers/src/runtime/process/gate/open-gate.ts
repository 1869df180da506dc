import { existsSync } from 'node:fs';
import type { Socket } from 'node:net';
import type { ProcessHandle } from '@idunn/authority';
import { messageOf, type Outcome, ok, pause, refusal, refused, type Timers } from '@idunn/kernel';
import { type Standpoint, vital } from '@idunn/system';
import { reach } from '../../channel/reach.ts';
import type { ProcessFiles } from '../process-files.ts';
import { readTicket } from '../ticket.ts';
import { type GateState, gateStateOf, openedFor } from './gate-state.ts';
import { GATE_LINE_LIMIT_BYTES, type GateGrant, type GateRefusal } from './orders.ts';

/** How long a launcher may take to listen, and to exec the program after its grant. */
const GATE_MS = 10_000;
/** The polling interval while the launcher execs the program. */
const LOOK_MS = 1;

export interface GateContext {
  readonly files: ProcessFiles;
  readonly from: Standpoint;
  readonly timers: Timers;
}

/**
 * Sends the grant to the launcher and returns once it has exec'd the program. Safe to repeat. A launcher keeps waiting
 * if the lease row does not confirm the grant.
 */
export async function openGate(handle: ProcessHandle, epoch: number, context: GateContext): Promise<Outcome<'open'>> {
  const before = await whenGateStateKnown(handle, context);
  if (!before.ok) return before;
  if (before.value === 'waiting') {
    const told = await tell(handle, epoch, context);
    // A concurrent grant may have opened the gate meanwhile.
    if (!told.ok && !existsSync(context.files.opened)) return told;
  }
  const after = await whenGateStateKnown(handle, context);
  if (!after.ok) return after;
  if (after.value === 'waiting') return closed(handle, 'its launcher goes on waiting');
  const opened = await openedFor(context.files);
  return opened === epoch
    ? ok('open')
    : refused(refusal('gate-opened-otherwise', `The gate of ${handle.activation} was opened for lease ${opened}.`));
}

/** Waits until it is known whether the process is still the launcher or already the program. */
export async function whenGateStateKnown(handle: ProcessHandle, context: GateContext): Promise<Outcome<GateState>> {
  const { activation, identity } = handle;
  const ticket = readTicket(context.files);
  if (ticket === null || ticket === 'damaged') return closed(handle, 'its ticket cannot be read');
  if (ticket.gate === undefined) return closed(handle, 'it was started without a gate');
  for (let waitedMs = 0; ; waitedMs += LOOK_MS) {
    const alive = vital(identity, context.from);
    if (alive.kind === 'absent') {
      return refused(refusal('gate-process-gone', `Process ${identity.pid} of ${activation} is gone.`));
    }
    const stands = await gateStateOf(identity.pid, ticket, context.files).catch(() => null);
    if (alive.kind === 'seen' && stands?.kind === 'seen') return ok(stands.value.standing);
    if (waitedMs >= GATE_MS) return closed(handle, 'the process cannot be identified');
    await pause(context.timers, LOOK_MS);
  }
}

async function tell(handle: ProcessHandle, epoch: number, context: GateContext): Promise<Outcome<'told'>> {
  const { identity, activation } = handle;
  const { files, from, timers } = context;
  const reached = await reach(
    { main: identity, path: files.gate, from, timers, abandoned: () => existsSync(files.opened) },
    GATE_MS,
  );
  if (!reached.ok) return reached;
  const line = await exchange(reached.value, { activation, epoch }, timers);
  if (line === '') return ok('told');
  return closed(handle, becauseIn(line));
}

/** Sends the grant. Resolves with the launcher's refusal, or with an empty string if it exec'd the program. */
function exchange(socket: Socket, grant: GateGrant, timers: Timers): Promise<string> {
  return new Promise((resolve) => {
    let text = '';
    const finish = (): void => {
      withdraw();
      socket.destroy();
      resolve(text);
    };
    const withdraw = timers.after(GATE_MS, finish);
    socket.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
      if (text.length > GATE_LINE_LIMIT_BYTES) finish();
    });
    socket.on('close', finish).on('error', finish);
    socket.write(`${JSON.stringify(grant)}\n`);
  });
}

function becauseIn(line: string): string {
  try {
    return (JSON.parse(line) as GateRefusal).because;
  } catch (error) {
    return messageOf(error);
  }
}

const closed = (handle: ProcessHandle, because: string): Outcome<never> =>
  refused(refusal('gate-stays-closed', `The gate of ${handle.activation} stays closed: ${because}.`));
