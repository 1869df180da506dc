// The channel of activations for which the daemon itself signs the presence: sets of pods, and Compose projects.
import { SetProber, type SetProbing } from '@idunn/attendant/sets';
import type { ChannelEvent, ChannelPort, DriverHandle } from '@idunn/authority';
import { PresenceEar, type WorkloadDriver } from '@idunn/drivers';
import {
  absent,
  messageOf,
  type Outcome,
  ok,
  refusal,
  refused,
  seen,
  Turns,
  unknown,
  verificationKey,
} from '@idunn/kernel';
import type { OpaqueIdentity, Presence } from '@idunn/readiness';
import type { HostOptions } from '../options.ts';
import type { AttendedProgram } from '../upkeep/port.ts';

type Handle = DriverHandle<'opaque', OpaqueIdentity>;

/** How to probe one activation, and what an earlier daemon knew about it. */
export type Attendance = Pick<SetProbing, 'hasPassed' | 'epoch' | 'look' | 'passed'>;

export interface SignedChannelParts {
  /** Names the lines in the daemon's log. */
  readonly part: string;
  /** The machine for which the presence is signed. */
  readonly machine: string;
  readonly driver: Pick<
    WorkloadDriver<Handle>,
    'activation' | 'activationDirectory' | 'redact' | 'onWatch' | 'subscribe'
  >;
  readonly attendance: (handle: Handle) => Promise<Outcome<Attendance>>;
  /** Records the epoch, and opens the gate if there is one. */
  readonly grant: (handle: Handle, epoch: number, overlaps: boolean) => Promise<Outcome<unknown>>;
  readonly listened: NonNullable<ChannelPort['listened']>;
}

export interface SignedChannel extends ChannelPort {
  attended(target: string): readonly AttendedProgram[];
  /** Probes the given activation again at once, or all activations if none is given. */
  wake(activation?: string): void;
  closeAll(): void;
}

interface Attended {
  readonly handle: Handle;
  readonly prober: SetProber;
  heard: { readonly presence: Presence; readonly atMs: number } | null;
}

/** Attends every activation that the driver watches. */
export function createSignedChannel(host: HostOptions, parts: SignedChannelParts): SignedChannel {
  const { fleet, keyring, clock, timers } = host;
  const { machine, driver } = parts;
  const ear = new PresenceEar({ audience: { fleet, machine }, anchors: (target) => keyring.anchors(target) });
  const all = new Map<string, Attended>();
  const listeners: ((event: ChannelEvent) => void)[] = [];
  const turns = new Turns();
  const log = (activation: string, text: string): void => host.log(parts.part, `${activation}: ${text}`);
  let isClosed = false;

  async function attend(handle: Handle): Promise<Outcome<'open'>> {
    const { target, activation } = handle;
    if (all.has(activation)) return ok('open');
    const attendance = await parts.attendance(handle);
    if (!attendance.ok) return attendance;
    const minted = await driver.activation(activation);
    if (!minted.ok) return minted;
    if (isClosed) return refused(refusal('channel-closed', `Activation ${activation} is no longer attended.`));
    const key = verificationKey(minted.value.publicKey);
    const prober = new SetProber({
      ...attendance.value,
      directory: driver.activationDirectory(activation),
      instance: handle.identity.instance,
      redact: (text) => driver.redact(activation, text),
      spoke(envelope) {
        const presence = ear.hear(handle, key, envelope);
        if (!presence.ok) return log(activation, presence.refusal.reason);
        attended.heard = { presence: presence.value, atMs: clock.monotonicMs() };
        for (const tell of listeners) tell({ kind: 'presence', target, activation, presence: presence.value });
      },
      log: (text) => log(activation, text),
      clock,
      timers,
    });
    const attended: Attended = { handle, prober, heard: null };
    all.set(activation, attended);
    return ok('open');
  }

  const open = (handle: Handle): Promise<Outcome<'open'>> => turns.take(handle.activation, () => attend(handle));
  const close = (activation: string): Promise<void> =>
    turns.take(activation, async () => {
      all.get(activation)?.prober.stop();
      all.delete(activation);
    });

  driver.onWatch((handle) => {
    void open(handle).then(
      (opened) => opened.ok || log(handle.activation, opened.refusal.reason),
      (fault: unknown) => log(handle.activation, messageOf(fault)),
    );
  });
  driver.subscribe(({ kind, activation }) => {
    if (kind === 'died') void close(activation);
  });

  return {
    open,
    close,
    presence(activation) {
      const heard = all.get(activation)?.heard;
      if (heard === undefined) return unknown('the activation is not attended');
      return heard === null ? absent : seen({ presence: heard.presence, ageMs: clock.monotonicMs() - heard.atMs });
    },
    listened: parts.listened,
    echo: async () => unknown('an attended program reads no lease row'),
    relinquish: async () => ({ kind: 'silent', because: 'an attended program cannot be asked to stop writing' }),
    withdraw: async () => {},
    async grant(activation, { epoch, overlaps = false }) {
      const attended = all.get(activation);
      if (attended === undefined)
        return refused(refusal('channel-closed', `Activation ${activation} is not attended.`));
      const granted = await parts.grant(attended.handle, epoch, overlaps);
      if (!granted.ok) return granted;
      attended.prober.grant(epoch);
      return ok('delivered');
    },
    async lastReading(activation) {
      const { state, reading } = all.get(activation)?.prober.view() ?? {};
      // The refusal of a failed activation already contains this reading, so it is not reported twice.
      if (state === 'failed') return null;
      return reading ? { good: reading.good, said: reading.said, status: reading.status, body: reading.body } : null;
    },
    subscribe: (listener) => void listeners.push(listener),
    attended: (target) =>
      [...all.values()].filter(({ handle }) => handle.target === target).map(({ prober }) => prober.view()),
    wake(activation) {
      for (const one of activation === undefined ? all.values() : [all.get(activation)]) one?.prober.wake();
    },
    closeAll() {
      isClosed = true;
      for (const { prober } of all.values()) prober.stop();
    },
  };
}
