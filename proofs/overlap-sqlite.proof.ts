import { type Change, DIARY, lateWrites, makeDiary, overlapped } from '../tests/e2e/lib/diary.ts';
import type { Outcome, Scope } from '../tests/e2e/lib/fleet.ts';
import { needsGroups } from '../tests/e2e/lib/groups.ts';
import { NO_PODMAN } from '../tests/e2e/lib/podman.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { Load } from './lib/load.ts';
import { claim, type Proof, type ProofRun, round } from './lib/proof.ts';
import { portOf, withScope } from './lib/stage.ts';

const WRITERS = 32;
/** The writes that each version must acknowledge before the next is deployed. */
const WRITES = 2 * WRITERS;
/** Fifty deployments in all. One in containers takes longer, so both sides end at about the same time. */
const FULL = { native: 30, container: 20, startMs: 1_000 };
const QUICK = { native: 4, container: 2, startMs: 300 };

/** The deployments take these in turn. `undefined` changes only the code. */
const CHANGES: readonly (Change | undefined)[] = [
  { kind: 'adds', by: 'command' },
  { kind: 'drops', by: 'start' },
  undefined,
  { kind: 'bars', by: 'command' },
  undefined,
  { kind: 'adds', by: 'start' },
  { kind: 'drops', by: 'command' },
  undefined,
  { kind: 'bars', by: 'start' },
  undefined,
];

async function deployAll(scope: Scope, place: 'native' | 'container', { quick, note }: ProofRun) {
  const { [place]: deployments, startMs } = quick ? QUICK : FULL;
  const diary = await makeDiary(scope, { inContainer: place === 'container', hasWorker: place === 'native', startMs });
  const { fleet } = diary;
  await fleet.daemon();
  const deploy = async (change?: Change): Promise<Outcome> => {
    const version = await diary.commit(change);
    const { outcome } = await fleet.up(DIARY);
    if (outcome.outcome !== 'admitted') throw new Error(`${place} ${version}: ${JSON.stringify(outcome.refusal)}`);
    note(`${place} ${version}: ${change?.kind ?? 'no change'}, ${outcome.requests.held} requests held`);
    return outcome;
  };
  await deploy();
  const load = new Load({ port: portOf(fleet), clients: WRITERS, restMs: 200, name: place });
  const more = (from = load.acked) =>
    until(
      () => load.acked,
      (acked) => acked >= from + WRITES,
    );
  const [compatible, breaking]: [Outcome[], Outcome[]] = [[], []];
  try {
    for (let at = 0; at < deployments; at++) {
      await more();
      const change = CHANGES[at % CHANGES.length];
      (change === undefined || change.kind === 'adds' ? compatible : breaking).push(await deploy(change));
    }
    await more();
  } finally {
    await load.stop();
  }
  const { acked, failures, strays } = await load.stop();
  for (const failure of failures.slice(0, 5)) note(`${place}: ${failure}`);
  const { entries, damage } = diary.read();
  const stored = Map.groupBy(entries, ({ id }) => id);
  const isKept = (id: string): boolean => stored.get(id)?.length === 1 && (!id.endsWith('00') || diary.hasUpload(id));
  return {
    deployments,
    acked: acked.length,
    failed: failures.length + strays.length,
    lost: acked.filter(({ id }) => !isKept(id)).length,
    corrupt: damage.length,
    lateWrites: lateWrites(entries),
    compatible: compatible.length,
    overlaps: compatible.filter(({ migration, requests }) => migration?.overlap && requests.held === 0).length,
    /** Seen in the rows, and not told by Idunn. */
    wroteTogether: overlapped(entries, 'request', 'tick', 'adds').size,
    breaking: breaking.length,
    pauses: breaking.filter(({ migration, requests }) => !migration?.overlap && requests.held > 0).length,
    longestPauseMs: round(Math.max(...breaking.map(({ requests }) => requests.longestHoldMs))),
    workers: new Set(entries.flatMap(({ kind, version }) => (kind === 'work' ? [version] : []))).size,
    workedTogether: overlapped(entries, 'work').size,
  };
}

export const proof: Proof = {
  name: 'overlap-sqlite',
  promise: 'With shared_writers, compatible versions overlap on SQLite, and no old one writes after a breaking change.',
  skip: NO_PODMAN || needsGroups,
  run: (run) =>
    withScope(async (scope) => {
      const both = [deployAll(scope, 'native', run), deployAll(scope, 'container', run)] as const;
      // Neither side may still be setting up when the other's failure ends the scope.
      await Promise.allSettled(both);
      const [native, container] = await Promise.all(both);
      const claims = Object.entries({ native, container }).flatMap(([place, one]) => [
        claim(`${place}: no request failed`, one.failed === 0),
        claim(`${place}: every acknowledged write is stored once`, one.lost === 0),
        claim(`${place}: the database is intact`, one.corrupt === 0),
        claim(`${place}: no old version wrote after a breaking migration`, one.lateWrites === 0),
        claim(`${place}: each compatible deployment overlapped and held no request`, one.overlaps === one.compatible),
        claim(
          `${place}: two versions wrote together in half of those or more`,
          one.wroteTogether * 2 >= one.compatible,
        ),
        claim(
          `${place}: each breaking deployment paused`,
          one.pauses === one.breaking && one.pauses * 3 >= one.deployments,
        ),
        claim(`${place}: enough was written`, one.acked >= one.deployments * WRITES),
      ]);
      const hasOneWorker = native.workedTogether === 0 && native.workers === native.deployments + 1;
      return {
        figures: { native, container },
        claims: [...claims, claim('native: each version had a worker, and no two worked together', hasOneWorker)],
      };
    }),
};
