import { needsGroups } from '../tests/e2e/lib/groups.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { IS_ROOT } from '../tests/e2e/lib/users.ts';
import { footprint } from './lib/memory.ts';
import { APPS } from './lib/previews/apps.ts';
import { branchesOf } from './lib/previews/branches.ts';
import { PRODUCTION, searchBytes } from './lib/previews/bytes.ts';
import { listed, newSince, type Traces, tracesOf } from './lib/previews/leftovers.ts';
import { type Kills, Scenario, SETTLE } from './lib/previews/scenario.ts';
import { prepareSearch } from './lib/previews/search.ts';
import { ask, idunn, makeStage, PATIENT, PSQL } from './lib/previews/stage.ts';
import { auditProduction, startWriters } from './lib/previews/writers.ts';
import { claim, type Proof, type ProofRun, spread } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

const FULL = {
  each: 10,
  pushes: {
    'till-1-push-1': 'scrub',
    'pad-1-push-1': 'scrub',
    'till-2-push-1': 'load',
    'pad-3-push-1': 'deployment',
    'till-3-push-2': 'deployment',
    'pad-4-push-2': 'deployment',
  },
  deletions: { 'till-0-push-2': 'removal', 'pad-2-push-2': 'removal' },
} as const;
const QUICK = { each: 1, pushes: { 'till-0-push-1': 'scrub' }, deletions: {} } as const;
/** A figure names at most so many files or faults. */
const NAMED = 20;

export const proof: Proof = {
  name: 'previews',
  promise: 'Each branch gets a URL and scrubbed data of its own, cannot touch production, and leaves nothing behind.',
  skip: (!IS_ROOT && 'previews need root') || needsGroups || (!PSQL && 'it needs psql'),
  async run(options) {
    const plan = options.quick ? QUICK : FULL;
    return verdictOn(await measure(options, plan), plan);
  },
};

type Plan = Readonly<{ each: number; pushes: Kills; deletions: Kills }>;

const measure = ({ note }: ProofRun, plan: Plan) =>
  withScope(async (scope) => {
    const stage = await makeStage(scope);
    const writers = startWriters(stage);
    scope.after(() => writers.stop());
    const fewest = (): number => Math.min(...APPS.map((app) => writers.acknowledged[app].length));
    await until(fewest, (count) => count >= 5 || writers.failures.length > 0, PATIENT);
    await idunn(stage.fleet, 'backup', 'till');
    const [branches, search] = [branchesOf(plan.each), await prepareSearch(stage)];
    for (const branch of branches.slice(0, 1)) branch.files = { 'app/search.mjs': search.source };
    note(`production serves; outside a preview the search reaches ${search.reachedOutside.length} goals`);

    const scenario = new Scenario(stage, branches, note);
    const look = (): Promise<Traces> => tracesOf(stage, branches, scenario.users);
    const [before, memory] = [await look(), footprint(stage.fleet)];
    const added = async (): Promise<Traces> => newSince(before, await look());
    await scenario.pushAll(plan.pushes);
    const copied = await searchBytes(stage);
    await scenario.pushAll(plan.pushes);
    const asleep = await scenario.sleep(memory);
    const changed = await searchBytes(stage);
    note(`${asleep.previews} previews sleep`);
    await scenario.wakeAll();
    // The look must find processes too, so requests keep one preview awake.
    const site = branches[0]?.preview?.site ?? { host: '' };
    await ask(stage, site, '/version');
    const requests = setInterval(() => void ask(stage, site, '/version').catch(String), 500);
    const during = await added().finally(() => clearInterval(requests));

    await scenario.deleteAll(plan.deletions);
    note('the branches and their previews are gone');
    const leftovers = listed(await until(added, (now) => listed(now).length === 0, SETTLE).catch(added));
    await writers.stop();
    const production = { ...(await auditProduction(stage, writers)), failures: writers.failures, writes: fewest() };
    const unscrubbed = [...new Set([...copied.unscrubbed, ...changed.unscrubbed])];
    return { scenario, search, asleep, before, during, leftovers, production, unscrubbed, control: changed.control };
  });

function verdictOn(measured: Awaited<ReturnType<typeof measure>>, plan: Plan) {
  const { scenario, search, asleep, before, during, leftovers, production, unscrubbed, control } = measured;
  const { searches, faults, killedIn, visits, users } = scenario;
  const { failures, lost, foreign, writes } = production;
  const reports = searches.flatMap((one) => Object.entries(one));
  const reached = [...new Set(reports.flatMap(([part, all]) => all?.map((goal) => `${part}: ${goal}`) ?? []))];
  const missed = search.goals.filter((goal) => !search.reachedOutside.includes(goal));
  const unmarked = Object.keys(PRODUCTION).filter((place) => !control.includes(place));
  // No preview may ever add to production's server, so that look must only see production's own.
  const seen = Object.entries({ ...during, databasesAndRoles: before['databasesAndRoles'] ?? [] });
  const unseen = seen.flatMap(([kind, all]) => (all.length === 0 ? kind : []));
  const kills = [...Object.values(plan.pushes), ...Object.values(plan.deletions)];
  const count = APPS.length * plan.each;
  const times = (['firstPushMs', 'nextPushMs', 'wakeMs'] as const).flatMap((name) =>
    APPS.map((app) => [`${app}.${name}`, scenario[name][app].length > 0 ? spread(scenario[name][app]) : null] as const),
  );
  return {
    figures: {
      branches: count,
      pushes: visits,
      daemonKills: kills.length,
      killsInTheirStep: killedIn.length,
      reached: reached.length,
      reachedOutside: search.reachedOutside.length,
      unscrubbed: unscrubbed.length,
      leftovers: leftovers.length,
      tracesBefore: Object.fromEntries(seen.map(([kind, all]) => [kind, all.length])),
      writesEach: writes,
      failed: failures.length,
      lost,
      ...Object.fromEntries(times),
      asleep,
      found: [reached, unscrubbed, leftovers, failures, foreign, faults].flatMap((all) => all.slice(0, NAMED)),
    },
    claims: [
      claim(
        `each of ${2 * count} pushes is served behind a password, with copied, kept and migrated data`,
        visits === 2 * count && faults.length === 0,
      ),
      claim(
        `the daemon was killed in the middle of each step (${killedIn.join(', ')})`,
        kills.every((moment) => killedIn.includes(moment)),
      ),
      claim(`outside a preview the search reaches every goal (not: ${missed.join(', ')})`, missed.length === 0),
      claim(
        `a branch's build, release command and server reach nothing (${reached.length})`,
        reports.length === 6 && reports.every(([, all]) => all?.length === 0),
      ),
      claim(`the marker is found in each place of production (not: ${unmarked.join(', ')})`, unmarked.length === 0),
      claim(`no other file has the marker (${unscrubbed.length})`, unscrubbed.length === 0),
      claim(`${count} sleeping previews have no process`, asleep.previews === count && asleep.processes === 0),
      claim(
        `the look sees each kind of trace while previews exist (not: ${unseen.join(', ')})`,
        unseen.length === 0 && users.size === 4 * plan.each,
      ),
      claim(`nothing is left (${leftovers.length})`, leftovers.length === 0),
      claim(`no request to production fails (${failures.length})`, failures.length === 0 && writes >= 20 * plan.each),
      claim('production has every write, and nothing of a branch', lost === 0 && foreign.length === 0),
    ],
  };
}
