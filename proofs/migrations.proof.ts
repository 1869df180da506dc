import type { Fleet, Outcome } from '../tests/e2e/lib/fleet.ts';
import { needsGroups } from '../tests/e2e/lib/groups.ts';
import { Migrating } from '../tests/e2e/lib/migrations.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { ask, journal } from '../tests/e2e/lib/world.ts';
import { type JournalEvent, judge } from './lib/judge.ts';
import { type Acked, Load } from './lib/load.ts';
import { type Claim, claim, type Proof, round } from './lib/proof.ts';
import { portOf, withFleet } from './lib/stage.ts';

const TARGET = 'ghostlight';

/** Runs one case under writes, then holds the whole journal against all that any client was told so far. */
class Cases {
  readonly acked: Acked[] = [];
  readonly claims: Claim[] = [];
  readonly failed: Record<string, number> = {};
  readonly lost: Record<string, number> = {};
  /** The longest time in which no client got a write acknowledged. */
  readonly gapMs: Record<string, number> = {};
  readonly #fleet: Fleet;
  readonly #writes: number;

  constructor(fleet: Fleet, writes: number) {
    this.#fleet = fleet;
    this.#writes = writes;
  }

  async run<T>(name: string, act: () => Promise<T>): Promise<T> {
    const load = new Load({ port: portOf(this.#fleet), clients: 20, restMs: 50, name });
    const more = (from = load.acked) =>
      until(
        () => load.acked,
        (acked) => acked >= from + this.#writes,
      );
    try {
      await more();
      const result = await act();
      await more();
      return result;
    } finally {
      const { acked, failures } = await load.stop();
      this.acked.push(...acked);
      const events = await journal(this.#fleet.url).catch(() => []);
      const { lost, doubled, chainIntact, epochsRise } = judge(events as JournalEvent[], this.acked);
      this.failed[name] = failures.length;
      this.lost[name] = lost;
      this.gapMs[name] = acked.reduce(
        (most, { receivedAtMs }, at) => Math.max(most, receivedAtMs - (acked[at - 1]?.receivedAtMs ?? receivedAtMs)),
        0,
      );
      const isWhole = lost === 0 && doubled === 0 && chainIntact && epochsRise;
      this.claims.push(claim(`${name}: the journal holds every acknowledged write once, in one chain`, isWhole));
    }
  }
}

export const proof: Proof = {
  name: 'migrations',
  promise: 'A migration loses no acknowledged write, whether it succeeds, fails, is refused or is interrupted.',
  skip: needsGroups,
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      const world = new Migrating(fleet);
      await world.permit();
      const daemon = await fleet.daemon();
      const up = async (...words: readonly string[]): Promise<Outcome> => {
        const { outcome } = await fleet.up(TARGET, ...words);
        note(`${outcome.outcome} ${outcome.refusal?.reason ?? ''}`);
        return outcome;
      };
      await up();
      const cases = new Cases(fleet, quick ? 50 : 1_000);
      const { claims, failed, gapMs } = cases;
      const holds = (says: string, ...all: readonly boolean[]): void =>
        void claims.push(claim(says, all.every(Boolean)));
      const isAtSecond = (): boolean => world.shape() === 'ghostlight/2 v2';

      await world.commit(2);
      const done = await cases.run('succeeds', up);
      holds('the first is admitted on the new schema', done.outcome === 'admitted', isAtSecond());

      await world.commit(3, { more: "database.exec('CREATE UNIQUE INDEX once ON events (epoch)');" });
      const refused = await cases.run('refused', up);
      const isRehearsed = refused.refusal?.code === 'migration-rehearsal-failed';
      holds('one that the real data contradicts is refused by its rehearsal', isRehearsed, isAtSecond());

      await world.commit(3);
      await world.fault('fail');
      const returned = await cases.run('returns', up);
      const isRestored = (one: Outcome): boolean => one.outcome === 'rolled-back' && one.migration?.step === 'restored';
      holds('one that deletes half of the journal and fails is undone', isRestored(returned), isAtSecond());
      const unseen = [failed['succeeds'], failed['refused'], failed['returns']];
      holds('in these three no request failed', ...unseen.map((count) => count === 0));

      await world.fault('hang');
      const killed = await cases.run('killed', async () => {
        const output = async () => (await fleet.idunn('logs', TARGET, '--process', 'migration')).out;
        const earlier = await output();
        await fleet.idunn('up', TARGET, '--operation-id', 'killed', '--detach');
        await until(output, (text) => text !== earlier && text.includes('half of the journal is gone'));
        process.kill(daemon, 'SIGKILL');
        await fleet.daemon();
        return up('--operation-id', 'killed');
      });
      holds('the next daemon undoes one that the death of the daemon has cut off', isRestored(killed), isAtSecond());

      await world.commit(3, { reversible: false });
      await world.fault('fail');
      await cases.run('past-cut', async () => {
        const stuck = await up();
        const { status } = await ask(fleet.url, '/head');
        holds('past an irreversible cut nothing serves', stuck.outcome === 'operator-required', status === 503);
        const advised = async () =>
          /idunn (restore \S+ --from \S+)/.exec((await fleet.idunn('incidents')).out)?.[1] ?? '';
        const advice = await until(advised, (text) => text !== '');
        const restored = await fleet.idunn(...advice.split(' '));
        note(`idunn ${advice}: ${restored.out}${restored.err}`);
        holds('the command that the incident names brings the service back', restored.code === 0, isAtSecond());
      });
      await world.fault(null);
      const mended = await cases.run('mended', up);
      holds('the same build is then admitted', mended.outcome === 'admitted', world.shape() === 'ghostlight/3 v2 v3');

      const expected = (one: Outcome): number => round(one.migration?.expectedGapMs ?? 0);
      const expectedGapMs = { succeeds: expected(done), mended: expected(mended) };
      return { figures: { acked: cases.acked.length, expectedGapMs, gapMs, failed, lost: cases.lost }, claims };
    }),
};
