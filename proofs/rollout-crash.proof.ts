import { existsSync } from 'node:fs';
import type { Fleet } from '../tests/e2e/lib/fleet.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { Canary, EVERY_STAGE, passedStages, valueOf } from './lib/canary.ts';
import { claim, type Proof } from './lib/proof.ts';
import { withFleet } from './lib/stage.ts';
import { isBad, Visitors } from './lib/visitors.ts';

const STATES = ['preparing', 'observing', 'draining', 'paused', 'promoting', 'aborting'] as const;
const VICTIMS = ['daemon', 'router', 'candidate', 'incumbent'] as const;
type Trial = readonly [(typeof STATES)[number], (typeof VICTIMS)[number]];

const EVERY: readonly Trial[] = STATES.flatMap((state) => VICTIMS.map((victim): Trial => [state, victim]));
const SAMPLE: readonly Trial[] = [
  ['observing', 'incumbent'],
  ['draining', 'daemon'],
  ['paused', 'candidate'],
  ['aborting', 'router'],
];

const WINDOW_MS = 1_500;
/** Clients that keep a request open; some of them are on each side. */
const HOLDERS = 60;

/** Takes a deployment to the state, and keeps it there. */
async function reach(web: Canary, visitors: Visitors, [state]: Trial, transaction: string) {
  const rollout = () => web.rollout(transaction);
  if (state === 'preparing')
    return void (await until(
      () => web.pids().length,
      (count) => count === 2,
    ));
  await until(rollout, (seen) => (seen?.window?.candidate.requests ?? 0) > 0);
  if (state === 'draining' || state === 'aborting') {
    await web.gate('answers', 'closed');
    for (let client = 0; client < HOLDERS; client++) void visitors.visit(client, '/held');
    await until(rollout, (seen) => (seen?.window?.incumbent.open ?? 0) >= HOLDERS / 3);
  }
  if (state === 'paused' || state === 'aborting') await web.steer(state === 'paused' ? 'pause' : 'abort');
  await until(rollout, (seen) => seen?.state === state);
}

function outcomesOf([state, victim]: Trial): readonly string[] {
  if (state === 'aborting') return ['cancelled'];
  if (victim !== 'candidate') return ['admitted'];
  return state === 'promoting' ? ['aborted', 'rolled-back'] : ['aborted'];
}

async function run(fleet: Fleet, web: Canary, visitors: Visitors, trial: Trial) {
  const [state, victim] = trial;
  const { pid: daemon, helpers } = valueOf(await fleet.client.version());
  const [incumbent] = web.pids();
  const from = visitors.visits.length;
  await web.commit('good');
  if (state === 'preparing') await web.gate('start', 'closed');
  if (state === 'promoting') await web.gate('admission', 'closed');
  const transaction = await web.begin();
  // Until then, a second process is the replay's copy of the new build.
  await until(
    async () => valueOf(await fleet.client.transaction(transaction)).phases,
    (phases) => phases.some(({ phase }) => phase === 'candidate-started'),
  );
  const candidate = (
    await until(
      () => web.pids(),
      (pids) => pids.length === 2,
    )
  ).find((pid) => pid !== incumbent);
  await reach(web, visitors, trial, transaction);
  const pid = { daemon, router: helpers?.routerPid, candidate, incumbent }[victim];
  if (typeof pid !== 'number') throw new Error(`the ${victim} has no pid`);
  process.kill(pid, 'SIGKILL');
  await until(
    () => existsSync(`/proc/${pid}/fd/1`),
    (lives) => !lives,
  );
  const faults: string[] = [];
  const seen = state === 'promoting' && victim !== 'daemon' ? await web.rollout(transaction) : null;
  if (seen?.state === 'promoted') faults.push('the kill came after the admission');
  await web.gate('admission', 'open');
  if (victim === 'daemon') await fleet.daemon();
  await Promise.all([web.gate('start', 'open'), web.gate('answers', 'open')]);
  if (state === 'paused' && victim !== 'candidate') {
    await until(
      () => visitors.next(),
      (visits) => !visits.some(isBad) && visits.some((one) => one.pid === candidate),
    );
    const { state: now, stage } = (await web.rollout(transaction)) ?? {};
    if (now !== 'paused' || stage !== 1) faults.push(`the pause became ${now} in stage ${stage}`);
    await web.steer('resume');
  }
  const { outcome, refusal } = await web.result(transaction);
  if (!outcomesOf(trial).includes(outcome)) faults.push(`it ended as ${outcome}: ${refusal?.reason}`);
  // Whatever was killed is back: one process lives, it is the admitted one, and it answers everybody.
  const settled = async () => ({ visits: await visitors.next(50), pids: web.pids(), pid: await web.admittedPid() });
  const end = await until(
    settled,
    (at) => at.pids.join() === `${at.pid}` && at.visits.every((one) => one.pid === at.pid),
  );
  const rollout = await web.rollout(transaction);
  // Without a living incumbent there is nothing to compare with.
  const maySkip = rollout === null && state === 'preparing' && victim === 'incumbent';
  if (outcome === 'admitted' && !maySkip && passedStages(rollout) !== EVERY_STAGE) {
    faults.push(`it was admitted after the stages ${passedStages(rollout) || 'none'}`);
  }
  const survivor = outcome === 'admitted' ? candidate : incumbent;
  if (survivor !== pid && end.pid !== survivor) faults.push(`pid ${end.pid} serves in place of ${survivor}`);
  return { outcome, faults, failed: visitors.visits.slice(from).filter(isBad).length };
}

export const proof: Proof = {
  name: 'rollout-crash',
  promise: 'Whichever process dies in whichever state, a rollout skips no stage, ends, and leaves one process serving.',
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      const web = new Canary(fleet);
      await web.add(WINDOW_MS);
      await fleet.daemon();
      await fleet.up('web');
      const visitors = new Visitors(web.port, '/');
      const only = new RegExp(process.env['IDUNN_TRIALS'] ?? '');
      const trials = (quick ? SAMPLE : EVERY).filter((trial) => only.test(trial.join(' ')));
      const faults: string[] = [];
      const failedBy = { daemon: 0, router: 0, candidate: 0, incumbent: 0 };
      const outcomes: Record<string, number> = {};
      try {
        for (const trial of trials) {
          const name = `${trial[1]} killed while ${trial[0]}`;
          const ran = await run(fleet, web, visitors, trial).catch(async (cause: unknown) => {
            note((await fleet.idunn('status', 'web')).out + (await fleet.idunn('rollout', 'status', 'web')).out);
            throw new Error(name, { cause });
          });
          note(`${name}: ${[ran.outcome, `${ran.failed} failed`, ...ran.faults].join(', ')}`);
          faults.push(...ran.faults.map((fault) => `${name}: ${fault}`));
          failedBy[trial[1]] += ran.failed;
          outcomes[ran.outcome] = (outcomes[ran.outcome] ?? 0) + 1;
        }
      } finally {
        await visitors.stop();
      }
      return {
        figures: { kills: trials.length, outcomes, requests: visitors.visits.length, failedBy, faults },
        claims: [
          claim('processes were killed under load', trials.length > 0 && visitors.visits.length >= 200 * trials.length),
          claim('each rollout ended as it must, skipped no stage, and kept the process it judged', faults.length === 0),
          claim('no request failed because the daemon died', failedBy.daemon === 0),
        ],
      };
    }),
};
