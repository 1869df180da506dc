import { absent, ok } from '@idunn/kernel';
import { KEYS } from '@idunn/region';
import type { RegionPromise } from './checkers/violation.ts';
import type { Tampering } from './daemon.ts';
import { runRegion } from './run.ts';
import { at, FAIR, plain, REVOKED_UNHEARD, type RegionScenario } from './scenario.ts';
import {
  forgetsItsRelease,
  inventsProofs,
  overlooksMigrations,
  takesOwnWritesForOthers,
  withCopies,
} from './tamperings.ts';

/** A region whose ports are altered to break one guarantee, and the run that must expose it. */
export interface RegionMutant {
  readonly name: string;
  readonly breaks: RegionPromise;
  readonly scenario: RegionScenario;
  readonly tampering: Tampering;
}

const ONE_MOVE = plain({ timeline: [at(10_000, 'move')] });

export const MUTANTS: readonly RegionMutant[] = [
  {
    name: 'takes on silence',
    breaks: 'take',
    scenario: plain({ timeline: [at(10_000, 'isolated')], faultsEndMs: 60_000 }),
    tampering: inventsProofs(() => true),
  },
  {
    name: 'accepts the proof of another run',
    breaks: 'take',
    scenario: plain({
      timeline: [at(10_000, 'power-cut', 1, 35_000), at(55_000, 'move'), at(70_000, 'isolated', 1)],
      faultsEndMs: 120_000,
    }),
    tampering: inventsProofs(({ name, world }) =>
      world.ledger.facts.some((fact) => fact.kind === 'proof' && fact.of.member === name),
    ),
  },
  {
    name: 'unpins the copy in the middle of a migration',
    breaks: 'fits',
    scenario: plain({
      timeline: [at(10_000, 'migrate')],
      strikes: [{ point: 'migrated 1 of shop', what: 'power-cut', forMs: 60_000 }],
      faultsEndMs: 60_000,
    }),
    tampering: overlooksMigrations,
  },
  {
    name: 'reads a lost answer as refused',
    breaks: 'somewhere',
    scenario: plain({ backgroundFaults: { ...FAIR, lost: 0.3 }, faultsEndMs: 60_000 }),
    tampering: takesOwnWritesForOthers,
  },
  {
    name: 'serves on after a release whose answer was lost',
    breaks: 'one-writer',
    scenario: {
      ...ONE_MOVE,
      strikes: [
        { point: 'amid release claims/shop', what: 'isolated', forMs: 15_000 },
        { point: 'amid release claims/shop', what: 'kill-daemon', forMs: 1_000 },
      ],
    },
    tampering: forgetsItsRelease,
  },
  {
    name: 'takes when it cannot read the revocations',
    breaks: 'revoked',
    scenario: REVOKED_UNHEARD,
    tampering: (ports) => {
      const get: typeof ports.bucket.get = async (key) => {
        const read = await ports.bucket.get(key);
        return key === KEYS.restrictions && read.kind === 'unknown' ? absent : read;
      };
      return { ...ports, bucket: { ...ports.bucket, get } };
    },
  },
  {
    name: 'keeps the path',
    breaks: 'one-path',
    scenario: ONE_MOVE,
    tampering: withCopies((copies) => {
      let told = 0;
      return {
        send(service, stamp, source) {
          told = stamp;
          return copies.send(service, source?.stamp ?? stamp, source);
        },
        sending(service) {
          const sending = copies.sending(service);
          return sending && { ...sending, stamp: told };
        },
      };
    }),
  },
  {
    name: 'reads the newest instead of the named position',
    breaks: 'exact-source',
    scenario: plain({
      timeline: [at(10_000, 'late-uploads'), at(12_000, 'power-cut')],
      strikes: [{ point: 'before install shop', what: 'pause', forMs: 20_000 }],
      faultsEndMs: 90_000,
    }),
    tampering: withCopies((copies, daemon) => ({
      async install(service, request) {
        await daemon.point(`before install ${service}`);
        const newest = await copies.newest(service, request.copy?.stamp ?? 0);
        return copies.install(service, newest.kind === 'seen' ? { ...request, copy: newest.value } : request);
      },
    })),
  },
  {
    name: 'trusts a stale database',
    breaks: 'no-stale-data',
    scenario: plain({ timeline: [at(10_000, 'move'), at(20_000, 'move')] }),
    tampering: withCopies((copies) => ({
      setAside: () => Promise.resolve(ok('set-aside')),
      async install(service, request) {
        const mark = await copies.mark(service);
        if (mark.kind === 'seen')
          await copies.writeMark(service, { ...mark.value, stamp: request.stamp, marker: null });
        return copies.install(service, request);
      },
    })),
  },
  {
    name: 'starts before the marker',
    breaks: 'released',
    scenario: ONE_MOVE,
    tampering: withCopies((copies, { machine }) => ({
      install(service, request) {
        const behind = machine.world.store.uploads(service, request.stamp - 1).at(-3);
        const copy = request.copy && behind ? { ...request.copy, positions: { db: behind.position } } : request.copy;
        return copies.install(service, { ...request, copy, released: false });
      },
    })),
  },
  {
    name: 'sends traffic to an old stamp',
    breaks: 'newest-served',
    scenario: plain({ members: 3, timeline: [at(10_000, 'move')] }),
    tampering: (ports) => {
      const { traffic } = ports;
      const setEdge: typeof traffic.setEdge = (edge) =>
        edge.stamp > 1 ? Promise.resolve(ok('set')) : traffic.setEdge(edge);
      return { ...ports, traffic: { ...traffic, setEdge } };
    },
  },
];

/**
 * A variant is caught if its own checker detects it, no exception was thrown, and the unaltered region passes the same
 * run.
 */
export async function runMutant({
  scenario,
  tampering,
  breaks,
}: RegionMutant): Promise<{ readonly caughtBy: readonly RegionPromise[]; readonly isCaught: boolean }> {
  const caughtBy = [...new Set((await runRegion(scenario, { tampering })).violations.map(({ of }) => of))];
  const whole = await runRegion(scenario);
  return {
    caughtBy,
    isCaught: caughtBy.includes(breaks) && !caughtBy.includes('fault') && whole.violations.length === 0,
  };
}
