import { noPostgres, POSTGRES_SITUATIONS } from '@idunn/stores/testing';
import { claim, type Proof } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';
import { featuresOf } from './lib/undo/features.ts';
import { FAILURES, type RoundPlan, type RoundResult, Shop, STEPS, type Step } from './lib/undo/shop.ts';

/** The oldest and the newest server that Idunn supports. */
const VERSIONS = [14, 18];
const ROUNDS_PER_DATABASE = 7;

/** A migration that has committed nothing is not restored, so it has no such steps. */
const stepsOf = (fails: RoundPlan['fails']): readonly Step[] =>
  (Object.keys(STEPS) as Step[]).filter((at) => fails !== 'at the start' || (at !== 'staged' && at !== 'swapped'));

const BY_CLONE: readonly RoundPlan[] = FAILURES.flatMap((fails): RoundPlan[] => [
  { fails },
  ...stepsOf(fails).map((at) => ({ fails, crash: { of: 'daemon', at } }) as const),
  { fails, crash: { of: 'server', at: fails === 'half way' ? 'cloning' : 'failed' } },
]);

const BY_DUMP: readonly RoundPlan[] = [
  { fails: 'half way', session: 'refuses' },
  ...FAILURES.map((fails) => ({ fails, session: 'overridden' }) as const),
  ...(['staged', 'swapped'] as const).map(
    (at) => ({ fails: 'at the end', session: 'overridden', crash: { of: 'daemon', at } }) as const,
  ),
];

const QUICK: readonly RoundPlan[] = [
  { fails: 'at the start' },
  { fails: 'at the end', crash: { of: 'daemon', at: 'staged' } },
];

/** The rounds of each database. Every database gets failures of each kind. */
function databasesOf(plans: readonly RoundPlan[]): readonly (readonly RoundPlan[])[] {
  const count = Math.ceil(plans.length / ROUNDS_PER_DATABASE);
  return [...Map.groupBy(plans, (_, index) => index % count).values()];
}

export const proof: Proof = {
  name: 'undo',
  promise: 'After a failed migration the old version serves, and a superuser’s dump of its database is as before.',
  skip: VERSIONS.map(noPostgres).find(Boolean) ?? false,
  async run({ quick, note }) {
    const rounds: (RoundPlan & RoundResult)[] = [];
    const used = new Set<string>();
    const databases = quick ? [QUICK] : [...databasesOf(BY_CLONE), BY_DUMP];
    for (const version of quick ? VERSIONS.slice(-1) : VERSIONS) {
      for (const [index, plans] of databases.entries()) {
        const all = plans === BY_DUMP ? Object.entries(POSTGRES_SITUATIONS) : featuresOf(`${version} ${index}`);
        const chosen = new Map(all.filter(([, { needsClone }]) => !needsClone || plans !== BY_DUMP));
        for (const name of chosen.keys()) used.add(name);
        note(`PostgreSQL ${version}: ${[...chosen.keys()].join(', ')}`);
        await withScope(async (scope) => {
          const shop = await Shop.open(scope, version, [...chosen.values()]);
          for (const plan of plans) {
            const result = await shop.play(plan);
            const { outcome, hasCrashed, serves, difference, leftovers } = result;
            const ended = [outcome.outcome, outcome.migration?.step, outcome.refusal?.code, hasCrashed && 'crashed'];
            note(`  ${JSON.stringify(plan)}: ${[...ended, ...leftovers, ...difference].filter(Boolean).join(' ')}`);
            if (!serves || outcome.outcome !== 'rolled-back') note(`  ${outcome.refusal?.reason}`);
            rounds.push({ ...plan, ...result });
          }
        });
      }
    }
    const count = (holds: (round: (typeof rounds)[number]) => unknown): number => rounds.filter(holds).length;
    const isRestored = ({ outcome }: RoundResult): boolean => outcome.migration?.step === 'restored';
    const figures = {
      rounds: rounds.length,
      features: used.size,
      crashes: count(({ hasCrashed }) => hasCrashed),
      leftDown: count(({ serves }) => !serves),
      differs: count(({ difference }) => difference.length > 0),
      refusedBeforehand: count(({ outcome }) => outcome.outcome === 'aborted'),
      restoredByClone: count((round) => isRestored(round) && !round.session),
      restoredByDump: count((round) => isRestored(round) && round.session),
      notRestored: count((round) => round.outcome.outcome === 'rolled-back' && !isRestored(round)),
    };
    const refuses = ({ session }: RoundPlan): boolean => session === 'refuses';
    return {
      figures,
      claims: [
        claim('the old version serves after every round, with every order', figures.leftDown === 0),
        claim('no dump differs', figures.differs === 0),
        claim('no second database is left', count(({ leftovers }) => leftovers.length) === 0),
        claim(
          'another role’s session, and nothing else, refuses the migration beforehand',
          rounds.every((round) => round.outcome.outcome === (refuses(round) ? 'aborted' : 'rolled-back')),
        ),
        claim(
          'a migration that committed is restored, and some that did not are not',
          figures.notRestored > 0 &&
            count((one) => one.fails !== 'at the start' && !one.crash && !refuses(one) && !isRestored(one)) === 0,
        ),
        claim('nine in ten of the planned crashes happened', figures.crashes >= 0.9 * count(({ crash }) => crash)),
        claim('every feature was in a database', quick || used.size === Object.keys(POSTGRES_SITUATIONS).length),
      ],
    };
  },
};
