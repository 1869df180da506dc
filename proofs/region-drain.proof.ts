import type { RegionAnswer, RegionMoves } from '@idunn/client';
import { type Host, NO_REGION } from '../tests/e2e/lib/region.ts';
import { type Claim, claim, type Figures, type Proof, type ProofRun, round, spread } from './lib/proof.ts';
import { audit } from './lib/region/audit.ts';
import { ownTimes, partsOfMove } from './lib/region/pause.ts';
import { ALMANAC, type Example, GHOSTLIGHT, isSafe, serviceIn, stageRegion } from './lib/region/stage.ts';
import { stored, Writers } from './lib/region/writers.ts';
import { withScope } from './lib/stage.ts';

interface Round {
  readonly example: Example;
  readonly megabytes: number;
  readonly drains: number;
}

/** Each drain leaves a database behind, so the large rounds are short. */
const ROUNDS: readonly Round[] = [
  { example: GHOSTLIGHT, megabytes: 10, drains: 20 },
  { example: ALMANAC, megabytes: 10, drains: 20 },
  { example: GHOSTLIGHT, megabytes: 1_000, drains: 6 },
  { example: GHOSTLIGHT, megabytes: 10_000, drains: 2 },
];
const QUICK: Round = { example: ALMANAC, megabytes: 10, drains: 2 };

/** Rows of 4,000 characters beside the service's own, which compress to about a tenth. */
const FILL = `import sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.executescript("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; CREATE TABLE ballast (text TEXT)")
db.execute("""WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?)
  INSERT INTO ballast SELECT replace('.....', '.', hex(randomblob(400))) FROM n""",
  (int(sys.argv[2]) * 1000000 // 4096,))
db.execute("PRAGMA journal_mode = WAL")
`;

export const proof: Proof = {
  name: 'region-drain',
  promise: 'A drain fails no request and loses no write, and its cut does not grow with the data.',
  skip: NO_REGION,
  async run(options) {
    // IDUNN_DRAIN_MB=10,1000 leaves the other sizes out: the largest needs about 50 GB of disk.
    const sizes = process.env['IDUNN_DRAIN_MB']?.split(',').map(Number);
    const rounds = options.quick ? [QUICK] : ROUNDS.filter(({ megabytes }) => sizes?.includes(megabytes) ?? true);
    const results = [];
    for (const one of rounds) results.push(await runRound(one, options));
    return {
      figures: Object.fromEntries(results.flatMap(({ figures }) => Object.entries(figures))),
      claims: [claim('a size was tried', rounds.length > 0), ...results.flatMap(({ claims }) => claims)],
    };
  },
};

function runRound(
  { example, megabytes, drains }: Round,
  { quick, note }: ProofRun,
): Promise<{ figures: Figures; claims: Claim[] }> {
  return withScope(async (scope) => {
    const name = `${example.name} ${megabytes} MB`;
    const stage = await stageRegion(scope, { hosts: 2 });
    const first = stage.host('web1');
    const database = `/srv/${example.name}/${example === ALMANAC ? 'almanac' : 'journal'}.db`;
    await first.sh(`mkdir -p /srv/${example.name}; python3 - ${database} ${megabytes}`, { input: FILL });
    await stage.deploy(example, 0);
    const withinMs = 120_000 + megabytes * 200;
    const safe = async (stamp: number): Promise<void> => {
      const isCopied = (view: RegionAnswer): boolean =>
        isSafe(serviceIn(view, example.name)) && serviceIn(view, example.name)?.stamp === stamp;
      await stage.until(`${name} is copied under stamp ${stamp}`, isCopied, withinMs);
    };
    await safe(1);
    note(`${name}: copied`);
    const writers = new Writers(example, stage.hosts, 10);
    scope.after(() => writers.stop());
    const moves: { saidMs: number; startMs: number; seenMs: number; bytes: number }[] = [];
    const profiles: Record<string, number>[] = [];
    for (let count = 0; count < drains; count++) {
      await writers.more(20);
      const from = writers.written.length;
      const [home, next] = [stage.host(`web${1 + (count % 2)}`), stage.host(`web${2 - (count % 2)}`)];
      const { cut, arrival } = await drain(home, withinMs);
      await writers.more(20);
      const seenMs = writers.written.slice(from).reduce((most, one) => Math.max(most, one.ackedMs - one.sentMs), 0);
      moves.push({
        saidMs: cut?.cutMs ?? Number.NaN,
        startMs: arrival?.startMs ?? 0,
        seenMs,
        bytes: arrival?.bytes ?? 0,
      });
      await safe(count + 2);
      profiles.push(await partsOfMove(home, next, example));
      note(`${name}: ${JSON.stringify({ ...moves.at(-1), ...profiles.at(-1) })}`);
    }
    await writers.stop();
    // Not beside the clients, which are idle during a cut too.
    const alone: { start: number; stop: number }[] = [];
    while (alone.length < 5) alone.push(await ownTimes(first, example));
    const { lost, doubled, stale } = audit(writers.written, await stored(first, example), []);
    const cutMs = spread(moves.map(({ saidMs }) => saidMs));
    const ownStartMs = spread(alone.map(({ start }) => start));
    const pauseClaims = [
      claim(`${name}: the median pause is at most 1 s beyond the program's start`, cutMs.p50 - ownStartMs.p50 <= 1_000),
      claim(`${name}: no pause is more than 2 s beyond it`, cutMs.max - ownStartMs.p50 <= 2_000),
    ];
    const medianOf = (part: string): number => spread(profiles.map((one) => one[part] ?? 0)).p50;
    const slowest = profiles[moves.findIndex(({ saidMs }) => round(saidMs) === cutMs.max)];
    for (const failure of writers.failures.slice(0, 5)) note(failure);
    return {
      figures: {
        [`${name}: cutMs`]: cutMs,
        [`${name}: medianPartsMs`]: Object.fromEntries(
          Object.keys(slowest ?? {}).map((part) => [part, medianOf(part)]),
        ),
        [`${name}: partsOfSlowestMs`]: slowest ?? null,
        [`${name}: programAloneStartMs`]: ownStartMs,
        [`${name}: programAloneStopMs`]: spread(alone.map(({ stop }) => stop)),
        [`${name}: startMs`]: spread(moves.map(({ startMs }) => startMs)),
        [`${name}: slowestWriteMs`]: spread(moves.map(({ seenMs }) => seenMs)),
        [name]: { drains, writes: writers.written.length, failed: writers.failures.length, lost: lost.length },
      },
      claims: [
        claim(
          `${name}: each drain moved all of the data`,
          moves.every(({ bytes }) => bytes >= megabytes * 990_000),
        ),
        claim(`${name}: no request failed`, writers.failures.length === 0),
        claim(`${name}: no write was lost, doubled or taken by an old home`, lost.length + doubled + stale === 0),
        // A quick run shares its machine with other work.
        ...(quick ? [] : pauseClaims),
      ],
    };
  });
}

async function drain(home: Host, withinMs: number): Promise<RegionMoves['moves'][number]> {
  const out = await home.sh(
    `idunn drain ${home.name} --json --timeout ${Math.ceil(withinMs / 1_000)}; idunn drain ${home.name} --end >&2`,
  );
  const [move] = (JSON.parse(out.trimEnd().split('\n').at(-1) ?? '') as RegionMoves).moves;
  if (move?.outcome !== 'moved') throw new Error(`the drain of ${home.name} moved nothing: ${out}`);
  return move;
}
