import type { ChannelPort, RelinquishAnswer } from '@idunn/authority';
import { absent, type Evidence, type Outcome, ok, refusal, refused, seen, unknown } from '@idunn/kernel';
import { type GateResult, openGate } from '../world/gate.ts';
import { whenAwake } from '../world/pause.ts';
import { reconsider, takeGrant } from '../world/program.ts';
import type { World } from '../world/world.ts';
import type { EngineInstance } from './engine-instance.ts';
import { denied } from './false-replies.ts';

const CLOSED = {
  gone: 'gate-process-gone',
  'opened-otherwise': 'gate-opened-otherwise',
  'stays-closed': 'gate-stays-closed',
} as const;

type Reached = { readonly opening: Promise<GateResult> | null } | 'nobody' | 'silent';

/** The channels to the programs, for one instance of the engine. */
export function fakeChannel(world: World, instance: EngineInstance): ChannelPort {
  const open = new Set<string>();
  const connected = (activation: string) => {
    const process = world.processes.get(activation);
    return process?.alive === true && open.has(activation) ? process : null;
  };
  return {
    open: (handle) =>
      instance.effect(
        'open-channel',
        (): Outcome<'open'> => {
          const process = world.processes.get(handle.activation);
          if (process === undefined || !process.alive || !process.listening || process.paused) {
            return refused(refusal('channel-not-listening', `${handle.activation} does not listen.`));
          }
          open.add(handle.activation);
          return ok('open');
        },
        { lies: { claimed: () => ok('open'), denied } },
      ),
    presence: (activation) => {
      const process = connected(activation);
      const presence = process?.heard() ?? null;
      const nowMs = world.time.monotonicMs;
      // A running program repeats its presence continually, so the presence ages only once the program falls quiet.
      return presence === null ? absent : seen({ presence, ageMs: nowMs - (process?.quietSinceMs ?? nowMs) });
    },
    echo: (activation) =>
      instance.effect(
        'echo',
        (): Evidence<Readonly<Record<string, string>>> => {
          const process = connected(activation);
          if (process === null || process.paused) return unknown('no answer');
          const rows = world.stateOf(process.activation.target).rows;
          if (process.gate !== 'none') return unknown('its program keeps no row');
          // A program's own database is a copy of the one that it was started with, and never gets later changes.
          const read = process.behaviour === 'own-database' ? process.copied : rows;
          return seen(Object.fromEntries([...read].map(([store, row]) => [store, row.nonce ?? 'none'])));
        },
        { lies: { garbled: () => unknown('the answer was not what was asked for') } },
      ),
    relinquish: (activation, { requestId, epoch, termMs }, withinMs) =>
      instance
        .effect(
          'relinquish',
          (): RelinquishAnswer | null => {
            const process = connected(activation);
            const deaf = process?.behaviour === 'ignores-relinquish' || process?.behaviour === 'own-database';
            if (process === null || deaf) return null;
            world.ledger.note({ kind: 'asked', activation });
            const { lastWriteAtMs } = process;
            // The program claims to have relinquished, but keeps writing as long as its row allows.
            if (process.behaviour === 'feigns-relinquish') return { kind: 'relinquished', lastWriteAtMs };
            whenAwake(process, () => {
              process.relinquished = { requestId, epoch };
              world.time.after(termMs, () => {
                if (process.relinquished?.requestId === requestId) reconsider(world, process);
              });
            });
            return process.paused ? null : { kind: 'relinquished', lastWriteAtMs };
          },
          { lies: { denied: () => null }, far: true },
        )
        .then(async (answer): Promise<RelinquishAnswer> => {
          if (answer !== null) return answer;
          await world.time.sleep(withinMs);
          return instance.read(() => ({ kind: 'silent', because: 'no answer in time' }));
        }),
    withdraw: (activation) =>
      instance.effect(
        'withdraw',
        () => {
          const process = connected(activation);
          if (process !== null) whenAwake(process, () => reconsider(world, process));
        },
        { lies: { claimed: () => undefined }, far: true },
      ),
    grant: async (activation, { epoch }) => {
      const reached = await instance.effect(
        'grant',
        (): Reached => {
          const process = connected(activation);
          if (process === null) return 'nobody';
          if (process.gate === 'none') whenAwake(process, () => takeGrant(world, process, epoch));
          else return { opening: openGate(world, instance, process, epoch) };
          return process.paused ? 'silent' : { opening: null };
        },
        { lies: { denied: () => 'silent' as const }, far: true },
      );
      if (reached === 'nobody') return refused(refusal('channel-closed', `${activation} is not connected.`));
      if (reached === 'silent') return refused(refusal('channel-silent', `${activation} did not confirm ${epoch}.`));
      const opened = reached.opening === null ? 'open' : await reached.opening;
      return opened === 'open' ? ok('delivered') : refused(refusal(CLOSED[opened], `The gate of ${activation}.`));
    },
    close: async (activation) => {
      open.delete(activation);
    },
    subscribe: (listener) => {
      world.listeners.said = (process) =>
        instance.deliver(() => {
          const presence = connected(process.id)?.heard() ?? null;
          const { target } = process.activation;
          if (presence !== null) listener({ kind: 'presence', target, activation: process.id, presence });
        });
      world.listeners.firstWrite = (process, epoch) =>
        instance.deliver(() => {
          const { target } = process.activation;
          listener({ kind: 'first-write', target, activation: process.id, epoch, atMs: world.time.monotonicMs });
        });
      world.listeners.closed = (process) =>
        instance.deliver(() => {
          if (open.delete(process.id))
            listener({ kind: 'closed', target: process.activation.target, activation: process.id });
        });
    },
  };
}
