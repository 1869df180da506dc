import { bindPolicy, Canary, EVERY_STAGE, type Manner, passedStages } from './lib/canary.ts';
import { claim, type Proof, spread } from './lib/proof.ts';
import { withFleet } from './lib/stage.ts';
import { isBad, Visitors } from './lib/visitors.ts';

/** No bad build may need its window. A slow one needs a twentieth of it, as it may only be cold. */
const LONG_WINDOW_MS = 40_000;
const GONE_WITHIN_MS = 5_000;
const RULES = 'p95_ratio = 5';

export const proof: Proof = {
  name: 'canary-bad',
  promise: 'A build that fails or is slow only under real requests loses its share at once, and nobody else notices.',
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      const web = new Canary(fleet);
      await web.add(LONG_WINDOW_MS, RULES);
      await fleet.daemon();
      await fleet.up('web');
      const incumbent = await web.admittedPid();
      const visitors = new Visitors(web.port, '/');

      async function tryBad(manner: Manner) {
        await web.commit(manner);
        const from = visitors.visits.length;
        const { code, outcome } = await fleet.up('web');
        const left = web.pids();
        await visitors.next();
        const visits = visitors.visits.slice(from);
        const met = visits.filter(({ pid }) => pid !== null && pid !== incumbent);
        const goneMs = Math.max(0, Math.max(...met.map(({ sentMs }) => sentMs)) - (met[0]?.answeredMs ?? 0));
        note(`${manner}: ${met.length} requests met it in ${Math.round(goneMs)} ms; ${outcome.refusal?.reason}`);
        const rule = manner === 'slow' ? 'p95_ratio' : 'success';
        return {
          manner,
          goneMs,
          met: met.length,
          othersFailed: visits.filter((visit) => isBad(visit) && !met.includes(visit)).length,
          isAborted: code === 5 && outcome.refusal?.code === 'rollout-broken' && outcome.refusal.reason.includes(rule),
          isAlone: left.join() === String(incumbent),
        };
      }

      const tried: Awaited<ReturnType<typeof tryBad>>[] = [];
      for (let n = 0; n < (quick ? 1 : 10); n++) tried.push(await tryBad('failing'), await tryBad('slow'));
      await bindPolicy(fleet, 'web', 2_000, RULES);
      await web.commit('good');
      const from = visitors.visits.length;
      const { outcome } = await fleet.up('web');
      await visitors.stop();
      const passed = passedStages(await web.rollout(outcome.transaction ?? ''));
      const failed = tried.reduce(
        (sum, one) => sum + one.othersFailed,
        visitors.visits.slice(from).filter(isBad).length,
      );
      const of = (manner: Manner, figure: 'goneMs' | 'met') =>
        spread(tried.flatMap((one) => (one.manner === manner ? one[figure] : [])));
      return {
        figures: {
          badBuilds: tried.length,
          requests: visitors.visits.length,
          failingGoneMs: of('failing', 'goneMs'),
          failingMet: of('failing', 'met'),
          slowGoneMs: of('slow', 'goneMs'),
          slowMet: of('slow', 'met'),
          failed,
        },
        claims: [
          claim(
            'each bad build got requests',
            tried.every(({ met }) => met >= 3),
          ),
          claim(
            'each was aborted with the rule that it broke',
            tried.every(({ isAborted }) => isAborted),
          ),
          claim(
            `each had no traffic ${GONE_WITHIN_MS} ms after its first bad answer`,
            tried.every(({ goneMs }) => goneMs < GONE_WITHIN_MS),
          ),
          claim(
            'after each, the incumbent was the only process',
            tried.every(({ isAlone }) => isAlone),
          ),
          claim('no other request failed on its first try', failed === 0),
          claim('the next up passed every stage', outcome.outcome === 'admitted' && passed === EVERY_STAGE),
        ],
      };
    }),
};
