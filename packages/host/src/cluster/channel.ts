import { SetProber } from '@idunn/attendant/sets';
import type { ChannelEvent, ChannelPort } from '@idunn/authority';
import {
  annotationOf,
  type ClusterContext,
  labelOf,
  PresenceEar,
  type SetDriver,
  type SetHandle,
  setOf,
} from '@idunn/drivers/kubernetes';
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
import type { Presence } from '@idunn/readiness';
import type { HostOptions } from '../options.ts';
import type { AttendedProgram } from '../upkeep/port.ts';
import { SetHealth } from './set-health.ts';

export interface SetChannel extends ChannelPort {
  attended(target: string): readonly AttendedProgram[];
  closeAll(): void;
}

interface AttendedSet {
  readonly handle: SetHandle;
  readonly prober: SetProber;
  heard: { readonly presence: Presence; readonly atMs: number } | null;
}

/** Attends every set that the driver watches. No key enters the cluster. */
export function openSetChannel(context: ClusterContext, driver: SetDriver, host: HostOptions): SetChannel {
  const { cluster, notes } = context;
  const { fleet, keyring, clock, timers } = host;
  const ear = new PresenceEar({
    audience: { fleet, machine: cluster.name },
    anchors: (target) => keyring.anchors(target),
  });
  const sets = new Map<string, AttendedSet>();
  const listeners: ((event: ChannelEvent) => void)[] = [];
  const turns = new Turns();
  const log = (activation: string, text: string): void => host.log('cluster', `${activation}: ${text}`);
  let attachedAtMs = clock.monotonicMs();
  let isClosed = false;

  async function attend(handle: SetHandle): Promise<Outcome<'open'>> {
    const { target, activation } = handle;
    if (sets.has(activation)) return ok('open');
    const note = await notes.load(activation);
    const minted = await driver.activation(activation);
    if (!minted.ok) return minted;
    if (note === null || isClosed) return refused(refusal('channel-closed', `Activation ${activation} is retired.`));
    const key = verificationKey(minted.value.publicKey);
    const health = new SetHealth(context, handle, note.health, minted.value.endpoint?.port ?? 0);
    const prober = new SetProber({
      directory: driver.activationDirectory(activation),
      instance: handle.identity.instance,
      hasPassed: note.hasPassed === true,
      epoch: note.epoch ?? null,
      look: (hasPassed) => health.look(hasPassed),
      async passed() {
        const noted = await notes.add(activation, { hasPassed: true });
        if (!noted.ok) throw new Error(noted.refusal.reason);
      },
      redact: (text) => driver.redact(activation, text),
      spoke(envelope) {
        const presence = ear.hear(handle, key, envelope);
        if (!presence.ok) return log(activation, presence.refusal.reason);
        set.heard = { presence: presence.value, atMs: clock.monotonicMs() };
        for (const tell of listeners) tell({ kind: 'presence', target, activation, presence: presence.value });
      },
      log: (text) => log(activation, text),
      clock,
      timers,
    });
    const set: AttendedSet = { handle, prober, heard: null };
    sets.set(activation, set);
    return ok('open');
  }

  const open = (handle: SetHandle): Promise<Outcome<'open'>> => turns.take(handle.activation, () => attend(handle));
  const close = (activation: string): Promise<void> =>
    turns.take(activation, async () => {
      sets.get(activation)?.prober.stop();
      sets.delete(activation);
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
  cluster.onChange((_kind, object) => sets.get(labelOf(object, 'activation'))?.prober.wake());
  cluster.onStanding(() => {
    attachedAtMs = clock.monotonicMs();
    for (const { prober } of sets.values()) prober.wake();
  });

  return {
    open,
    close,
    presence(activation) {
      const heard = sets.get(activation)?.heard;
      if (heard === undefined) return unknown('the set is not attended');
      return heard === null ? absent : seen({ presence: heard.presence, ageMs: clock.monotonicMs() - heard.atMs });
    },
    listened: () => ({ sinceMs: attachedAtMs, untilMs: cluster.isAttached ? clock.monotonicMs() : attachedAtMs }),
    echo: async () => unknown('an attended program reads no lease row'),
    relinquish: async () => ({ kind: 'silent', because: 'an attended program cannot be asked to stop writing' }),
    withdraw: async () => {},
    async grant(activation, { epoch }) {
      const set = sets.get(activation);
      if (set === undefined) return refused(refusal('channel-closed', `Activation ${activation} is not attended.`));
      const before = notes.of(activation)?.epoch ?? 0;
      const found = setOf(cluster, set.handle);
      const isGated = found !== null && annotationOf(found, 'gated') !== undefined;
      if (isGated && before !== 0 && before !== epoch) {
        return refused(refusal('gate-opened-otherwise', `The gate of ${activation} was opened for epoch ${before}.`));
      }
      if (epoch < before) return refused(refusal('presence-epoch-fell', `${activation} has epoch ${before} already.`));
      const noted = await notes.add(activation, { epoch });
      const opened = noted.ok && isGated ? await driver.scale(set.handle, 1) : noted;
      if (!opened.ok) return opened;
      set.prober.grant(epoch);
      return ok('delivered');
    },
    async lastReading(activation) {
      const { state, reading } = sets.get(activation)?.prober.view() ?? {};
      // The refusal of a failed set has the same sentence.
      if (state === 'failed') return null;
      return reading ? { good: reading.good, said: reading.said, status: reading.status, body: reading.body } : null;
    },
    subscribe: (listener) => void listeners.push(listener),
    attended: (target) =>
      [...sets.values()].filter(({ handle }) => handle.target === target).map(({ prober }) => prober.view()),
    closeAll() {
      isClosed = true;
      for (const { prober } of sets.values()) prober.stop();
    },
  };
}
