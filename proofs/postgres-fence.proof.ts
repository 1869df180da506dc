import assert from 'node:assert/strict';
import { once } from 'node:events';
import { must } from '@idunn/authority/testing';
import {
  NO_PGBOUNCER,
  noPostgres,
  ownerClaim,
  type PostgresSite,
  postgresSite,
  startPgBouncer,
  startPostgres,
  type TestPostgres,
} from '@idunn/stores/testing';
import { type Fence, playRound, type Round, swapped, swappedWith, WRITERS } from './lib/postgres-fence/arena.ts';
import { CRASH, crashingAfter, STEPS, WEAKER_FENCES } from './lib/postgres-fence/faults.ts';
import { claim, type Proof, type ProofRun, spread } from './lib/proof.ts';

interface Results {
  readonly rounds: (Round & { readonly kind: string })[];
  /** The fewest late writes that each weaker fence let through on any server. */
  readonly weaker: Record<string, number>;
  /** How many fleets won each race for a new database. */
  readonly winners: number[];
}

interface Stage extends ProofRun {
  readonly server: TestPostgres;
  readonly results: Results;
  readonly newSite: (options?: Parameters<typeof postgresSite>[2]) => PostgresSite;
}

export const proof: Proof = {
  name: 'postgres-fence',
  promise:
    'PostgreSQL itself locks a retired build out: none of its writes commits after the grant, though it runs on.',
  skip: noPostgres() || NO_PGBOUNCER,
  async run(run) {
    const results: Results = { rounds: [], weaker: {}, winners: [] };
    const versions = (run.quick ? [undefined] : [14, undefined, 18]).filter((version) => !noPostgres(version));
    for (const version of versions) {
      await using ends = new AsyncDisposableStack();
      const server = ends.use(await startPostgres({ version, settings: { track_commit_timestamp: 'on' } }));
      run.note(`PostgreSQL ${version ?? 'from Debian'}`);
      const newSite: Stage['newSite'] = (options) => postgresSite({ after: (end) => ends.defer(end) }, server, options);
      for (const part of [handovers, crashes, twoFleets, weakerFences])
        await part({ ...run, server, results, newSite });
    }
    const { rounds, weaker, winners } = results;
    const sum = (figure: keyof Round): number => rounds.reduce((total, round) => total + round[figure], 0);
    const byKind = Map.groupBy(rounds, ({ kind }) => kind);
    const timeOf = (kind: string) => spread(byKind.get(kind)?.map(({ fenceMs }) => fenceMs) ?? []);
    return {
      figures: {
        versions: versions.map((version) => String(version ?? 'Debian')),
        writers: WRITERS,
        rounds: Object.fromEntries([...byKind].map(([kind, some]) => [kind, some.length])),
        writes: sum('writes'),
        lateWrites: sum('lateWrites'),
        fenceMs: timeOf('direct'),
        pooledFenceMs: timeOf('PgBouncer'),
        weakerLateWrites: weaker,
      },
      claims: [
        claim(
          'the old build wrote in every round',
          rounds.every(({ writes }) => writes >= WRITERS),
        ),
        ...[...byKind].map(([kind, some]) =>
          claim(
            `no late write: ${kind}`,
            some.every(({ lateWrites }) => lateWrites === 0),
          ),
        ),
        claim(
          'of two fleets that claim a database at once, one wins',
          winners.every((count) => count === 1),
        ),
        ...Object.entries(weaker).map(([name, late]) => claim(`a weaker fence fails: ${name}`, late > 0)),
      ],
    };
  },
};

async function play({ server, results, note }: Stage, kind: string, site: PostgresSite, fence: Fence): Promise<void> {
  const round = await playRound(server, site, fence, kind === 'delayed login');
  results.rounds.push({ ...round, kind });
  note(`${kind}: ${round.lateWrites} late of ${round.writes} writes, fenced in ${Math.round(round.fenceMs)} ms`);
}

async function handovers(stage: Stage): Promise<void> {
  await using pooler = await startPgBouncer(stage.server);
  const [direct, pooled] = [stage.newSite(), stage.newSite({ store: { pooler: pooler.address } })];
  for (const [kind, site, rounds] of [
    ['direct', direct, 10],
    ['PgBouncer', pooled, 4],
    ['delayed login', direct, 2],
  ] as const) {
    for (let left = stage.quick ? 1 : rounds; left > 0; left--)
      await play(stage, kind, site, (move) => swapped(site, move));
  }
}

async function crashes(stage: Stage): Promise<void> {
  const site = stage.newSite();
  for (const kind of stage.quick ? ['driver crash'] : ['driver crash', 'server crash']) {
    for (const step of stage.quick ? STEPS.slice(0, 1) : STEPS) {
      await play(stage, kind, site, async (move) => {
        await assert.rejects(swappedWith(site, move, crashingAfter(step)), CRASH);
        if (kind === 'server crash') await stage.server.restart();
        await swapped(site, move);
      });
    }
  }
}

/** The loser takes over with `overlap`, which would leave a build of its own fleet writing. */
async function twoFleets(stage: Stage): Promise<void> {
  const sites = ['f', 'g'].map((fleet) => stage.newSite({ fleet, state: { stateId: 'contested' } }));
  const claimOf = ({ state, options }: PostgresSite, epoch: number) => ownerClaim(state, options.fleet, epoch);
  await Promise.all(sites.map(async ({ lease, state }) => must(await lease.prepare(state))));
  const claims = await Promise.all(sites.map((site) => site.lease.writeClaim(site.state, claimOf(site, 1), null)));
  stage.results.winners.push(claims.filter(({ ok }) => ok).length);
  const [winner, loser] = claims[0]?.ok ? sites : sites.toReversed();
  assert.ok(winner && loser);
  await play(stage, 'takeover', winner, async (move) => {
    must(await loser.lease.writeClaim(loser.state, claimOf(loser, 2), claimOf(winner, 1)));
    await swapped(loser, { ...move, overlap: true });
  });
}

async function weakerFences({ server, newSite, results: { weaker }, note, quick }: Stage): Promise<void> {
  for (const [name, { intercept, kills, delaysLogin }] of Object.entries(WEAKER_FENCES).slice(
    0,
    quick ? 1 : undefined,
  )) {
    const site = newSite();
    const fence: Fence = async (move, old) => {
      if (kills && old.kill('SIGKILL')) await once(old, 'exit');
      await swappedWith(site, move, intercept);
    };
    const { lateWrites } = await playRound(server, site, fence, delaysLogin);
    weaker[name] = Math.min(weaker[name] ?? lateWrites, lateWrites);
    note(`${name}: ${lateWrites} late writes`);
  }
}
