import type { AttendantDriver } from '@idunn/drivers';
import { catalogue } from '@idunn/kernel';
import type { LinuxDrivers } from '../runtime/port.ts';

/** One line of `idunn doctor`. */
export interface HostCheck {
  readonly check: string;
  readonly verdict: 'good' | 'note' | 'bad' | 'unknown';
  readonly detail: string;
  readonly remedy: string | null;
}

export interface HostDoctor {
  attendant(): Promise<HostCheck>;
  /** `building`: the targets whose steps run in a sandbox. `stateful`: the targets that have a state. */
  sandboxes(targets: Readonly<Record<'building' | 'stateful', readonly string[]>>): Promise<readonly HostCheck[]>;
}

export const createDoctor = (attendant: AttendantDriver, linux: LinuxDrivers | undefined): HostDoctor => ({
  attendant: () => attendantCheck(attendant),
  sandboxes: async ({ building, stateful }) =>
    linux === undefined ? [] : [await stepSandboxCheck(linux, building), await rehearsalCheck(linux, stateful)],
});

async function attendantCheck(attendant: AttendantDriver): Promise<HostCheck> {
  const check = 'attendant';
  const [status, attended] = [await attendant.status(), await attendant.attended()];
  switch (status.kind) {
    case 'absent':
      return { check, verdict: 'good', detail: 'no program needs its health checks', remedy: null };
    case 'unknown':
      return {
        check,
        verdict: 'bad',
        detail: status.because,
        remedy: catalogue['attendant-unreachable'].remedy,
      };
    case 'seen': {
      const count = attended.kind === 'seen' ? attended.value.length : 'an unknown number of';
      const programs = count === 1 ? '1 program' : `${count} programs`;
      return {
        check,
        verdict: 'good',
        detail: `pid ${status.value.pid} checks the health of ${programs}`,
        remedy: null,
      };
    }
  }
}

/** A missing sandbox is bad only if a binding needs it. */
async function stepSandboxCheck(linux: LinuxDrivers, bound: readonly string[]): Promise<HostCheck> {
  const tried = await linux.trySandbox();
  if (!tried.ok) {
    const { reason, remedy } = tried.refusal;
    const needed = bound.length === 0 ? 'no binding needs it' : `bound by ${bound.join(', ')}`;
    return { check: 'sandbox', verdict: bound.length === 0 ? 'note' : 'bad', detail: `${reason} (${needed})`, remedy };
  }
  const { limits, filtered } = tried.value;
  const held =
    limits.length === 0 ? 'no step limits can be enforced' : `limits that can be enforced: ${limits.join(', ')}`;
  const detail = `bubblewrap makes one; ${held}; system calls are ${filtered ? '' : 'not '}filtered`;
  return { check: 'sandbox', verdict: 'good', detail, remedy: null };
}

/** The sandbox of a rehearsal keeps the candidate away from the live state. */
async function rehearsalCheck(linux: LinuxDrivers, stateful: readonly string[]): Promise<HostCheck> {
  const check = 'rehearsals';
  const tried = await linux.tryCopySandbox();
  if (tried.ok && tried.value.exposed.length === 0) {
    const detail = 'the sandbox works: without rehearsal.network, a copy reaches no network, socket or named pipe';
    return { check, verdict: 'good', detail, remedy: null };
  }
  if (tried.ok) {
    const places = tried.value.exposed.join(', ');
    const detail = `the sandbox works, but on a copy an app can reach named pipes and new sockets below ${places}`;
    const remedy = 'Idunn cannot mount an overlay there. Keep pipes and sockets in /run or /tmp, which it hides.';
    return { check, verdict: 'note', detail, remedy };
  }
  const { reason, remedy } = tried.refusal;
  const detail =
    `${reason} An unmodified program is rehearsed only if it takes every state path from a slot` +
    (stateful.length === 0 ? '; no binding has a state' : `; states: ${stateful.join(', ')}`);
  return { check, verdict: 'note', detail, remedy };
}
