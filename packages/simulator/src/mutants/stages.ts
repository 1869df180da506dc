import { decide, type EnginePorts, type ShareOrder, type Tally } from '@idunn/authority';
import { absent, ok, seen } from '@idunn/kernel';
import { CANDIDATE, READS, staged } from '../rollout-scenarios.ts';
import type { Mutant } from './mutant.ts';

const told =
  (change: (tally: Tally) => Tally) =>
  (ports: EnginePorts): EnginePorts => ({
    ...ports,
    route: {
      ...ports.route,
      async tally(route) {
        const tally = (await ports.route.tally?.(route)) ?? absent;
        return tally.kind === 'seen' ? seen(change(tally.value)) : tally;
      },
    },
  });

const ordering =
  (change: (order: ShareOrder) => ShareOrder) =>
  (ports: EnginePorts): EnginePorts => ({
    ...ports,
    route: {
      ...ports.route,
      share: async (route, order) => (await ports.route.share?.(route, order && change(order))) ?? ok('shared'),
    },
  });

/** Variants that break the stages of a rollout. */
export const STAGES_MUTANTS: readonly Mutant[] = [
  {
    name: 'judges the incumbent’s numbers',
    breaks: 'I14',
    scenario: staged({ answering: { [CANDIDATE]: { errorRate: 0.3 } } }),
    ports: told((tally) => ({ ...tally, candidate: tally.incumbent })),
  },
  {
    name: 'takes an open request as good',
    breaks: 'I14',
    scenario: staged({ answering: { [CANDIDATE]: { hangRate: 0.2 } } }),
    ports: told(({ candidate, ...tally }) => ({
      ...tally,
      candidate: { ...candidate, good: candidate.good + candidate.open, open: 0 },
    })),
  },
  {
    name: 'keeps a window over a restart of the router',
    breaks: 'I14',
    scenario: staged({ proxyRestarts: [{ atMs: 500 }] }),
    ports: told((tally) => ({ ...tally, run: 'always the same' })),
  },
  {
    name: 'keeps a window over a restart of the incumbent',
    breaks: 'I14',
    scenario: staged({ timedFaults: [{ atMs: 1_000, target: 'app', fault: 'holder-killed' }] }, READS),
    ports: told((tally) => ({ ...tally, voidBecause: null })),
    decide(tx, e) {
      const poll = e.answers['share'];
      if (poll?.effect.kind !== 'share' || poll.effect.clock === undefined) return decide(tx, e);
      const clock = { ...poll.effect.clock, incumbent: e.target.admitted?.document.activation ?? null };
      return decide(tx, { ...e, answers: { ...e.answers, share: { ...poll, effect: { ...poll.effect, clock } } } });
    },
  },
  {
    name: 'moves on to the next stage at a restart',
    breaks: 'I14',
    scenario: staged({ timedFaults: [{ atMs: 1_500, target: 'app', fault: 'daemon-killed' }] }),
    decide(tx, e) {
      const record = e.rollout?.record;
      const isBack = record?.stage === 1 && e.now.monotonicMs > record.begunAt.monotonicMs + 500 && !e.answers['share'];
      return isBack
        ? { kind: 'persist', state: tx.state, entered: [], rollout: { ...record, stage: 2, share: 50 } }
        : decide(tx, e);
    },
  },
  {
    name: 'shares the writes of a single writer',
    breaks: 'I14',
    scenario: staged({}, READS),
    ports: ordering((order) => ({ ...order, readsOnly: false })),
  },
  {
    name: 'leaves the share of an aborted rollout to its term',
    breaks: 'I14',
    scenario: staged({ orders: [{ atMs: 1_000, kind: 'abort', target: 'app' }] }),
    ports(ports) {
      let isEnded = false;
      const { share, tally } = ports.route as Required<EnginePorts['route']>;
      const route: EnginePorts['route'] = {
        ...ports.route,
        async share(name, order) {
          isEnded = order === null;
          return isEnded ? ok('shared') : share(name, order);
        },
        tally: async (name) => (isEnded ? absent : tally(name)),
      };
      return { ...ports, route };
    },
  },
];
