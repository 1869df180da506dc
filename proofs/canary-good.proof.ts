import type { Fleet } from '../tests/e2e/lib/fleet.ts';
import { journal } from '../tests/e2e/lib/world.ts';
import { bindPolicy, Canary, EVERY_STAGE, passedStages, SHARES, valueOf } from './lib/canary.ts';
import { type JournalEvent, judge } from './lib/judge.ts';
import { Load } from './lib/load.ts';
import { claim, type Proof, round, spread } from './lib/proof.ts';
import { portOf, withFleet } from './lib/stage.ts';
import { isBad, Visitors } from './lib/visitors.ts';

const WINDOW_MS = 3_000;
/** Of 250 clients that a hash places, in points of per cent: more than three standard deviations. */
const SHARE_SLACK = 12;

/** One `idunn up` of a good build, judged by what the clients saw. */
async function rollOut(fleet: Fleet, target: string, visitors: Visitors) {
  const before = (await visitors.next(1))[0]?.pid;
  const from = visitors.visits.length;
  const { outcome } = await fleet.up(target);
  await visitors.next();
  const visits = visitors.visits.slice(from);
  const rollout = valueOf(await fleet.client.rollout(target));
  const { admitted } = valueOf(await fleet.client.status(target)).targets[0] ?? {};
  const first = visits.findIndex(({ pid }) => pid !== before);
  const last = visits.findLastIndex(({ pid }) => pid === before);
  const beside = visits.slice(first, last);
  const judged = new Set(beside.flatMap(({ pid }) => (pid === before ? [] : [pid])));
  const wentBack = [...Map.groupBy(visits, ({ client }) => client).values()].filter((own) =>
    own.some(({ pid }, at) => pid === before && at > 0 && own[at - 1]?.pid !== before),
  );
  const shares = rollout.decisions.flatMap(({ verdict, counts }) => {
    if (verdict !== 'pass' || counts === undefined) return [];
    return round((100 * counts.candidate.requests) / (counts.candidate.requests + counts.incumbent.requests));
  });
  return {
    outcome,
    shares,
    shareOf: rollout.shareOf,
    wentBack: wentBack.length,
    sideBySide: beside.length,
    passedAlone: outcome.outcome === 'admitted' && passedStages(rollout) === EVERY_STAGE,
    isJudgedAdmitted: judged.size === 1 && judged.has(admitted?.processes[0]?.pid ?? 0),
  };
}

export const proof: Proof = {
  name: 'canary-good',
  promise: 'A good build passes its stages by itself, the process that was judged is admitted, and no request fails.',
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      const rounds = quick ? 1 : 10;
      const web = new Canary(fleet);
      await web.add(WINDOW_MS, 'client_errors_rise = 0.02\np95_ratio = 5');
      await bindPolicy(fleet, 'ghostlight', WINDOW_MS);
      await fleet.daemon();
      const firsts = await Promise.all([fleet.up('web'), fleet.up('ghostlight')]);
      const all: Awaited<ReturnType<typeof rollOut>>[] = [];
      const stage = async (target: string, visitors: Visitors, change: (n: number) => Promise<string>) => {
        for (let n = 1; n <= rounds; n++) {
          await change(n);
          const one = await rollOut(fleet, target, visitors);
          note(
            `${target} ${n}: ${one.outcome.refusal?.reason ?? one.outcome.outcome}, shares ${one.shares.join(', ')}`,
          );
          all.push(one);
        }
        await visitors.stop();
        return visitors.visits;
      };
      const ofWeb = await stage('web', new Visitors(web.port, '/'), () => web.commit('good'));
      const load = new Load({ port: portOf(fleet), clients: 10, restMs: 100, name: 'writer' });
      const ofWorld = await stage('ghostlight', new Visitors(portOf(fleet), '/version'), (n) =>
        fleet.edit('src/main.js', (text) => `${text}// ${n}\n`),
      );
      const report = await load.stop();
      const verdict = judge((await journal(fleet.url)) as JournalEvent[], report.acked);
      const visits = [...ofWeb, ...ofWorld];
      const failures = [...visits.filter(isBad).map(({ status, said }) => `${status} ${said}`), ...report.failures];
      for (const failure of failures.slice(0, 5)) note(`failed: ${failure}`);
      const offShare = all.flatMap(({ shares }) => SHARES.map((share, at) => Math.abs((shares[at] ?? 0) - share)));
      const wentBack = all.reduce((sum, one) => sum + one.wentBack, 0);
      return {
        figures: {
          rollouts: all.length,
          requests: visits.length + report.requests,
          failed: failures.length,
          clientsThatWentBack: wentBack,
          acked: report.acked.length,
          lost: verdict.lost,
          doubled: verdict.doubled,
          offSharePoints: spread(offShare),
          durationMs: spread(all.map(({ outcome }) => outcome.durationMs)),
        },
        claims: [
          claim(
            'a first deployment skips the stages',
            firsts.every(({ code }) => code === 0),
          ),
          claim(
            `all ${all.length} rollouts passed each stage once, on evidence`,
            all.every((one) => one.passedAlone),
          ),
          claim(
            'both builds answered side by side in each',
            all.every(({ sideBySide }) => sideBySide >= 200),
          ),
          claim(
            'the pid that answered in the stages is the admitted one',
            all.every((one) => one.isJudgedAdmitted),
          ),
          claim(`each share was within ${SHARE_SLACK} points of its stage`, Math.max(...offShare) <= SHARE_SLACK),
          claim('no client went from the candidate back to the incumbent', wentBack === 0),
          claim('no request failed on its first try', failures.length === 0),
          claim('the single writer shared reads, under writes', all.at(-1)?.shareOf === 'reads' && load.acked >= 100),
          claim('no acknowledged write was lost or doubled', verdict.lost === 0 && verdict.doubled === 0),
          claim('the hash chain is intact, and epochs only rise', verdict.chainIntact && verdict.epochsRise),
        ],
      };
    }),
};
