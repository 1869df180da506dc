import { ALBUM, ALBUM_ROOT, albumSteps, albumVersions, bindAlbum, commitAlbum } from '../tests/e2e/lib/album.ts';
import { type Host, NO_REGION } from '../tests/e2e/lib/region.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { claim, type Proof } from './lib/proof.ts';
import { audit, describe, SaidLosses } from './lib/region/audit.ts';
import {
  copiedSince,
  declareEnded,
  isSafe,
  type RegionStage,
  serviceIn,
  stageRegion,
  viewOf,
} from './lib/region/stage.ts';
import { stored, Writers } from './lib/region/writers.ts';
import { withScope } from './lib/stage.ts';

/** A moment of a deployment. `at` and `fails` are steps of the album's programs; without `at`, the deployment ends. */
interface Step {
  readonly name: string;
  readonly at?: string;
  readonly fails?: string;
  /** From `at` on the home does not reach the bucket, and the deployment runs to its end. */
  readonly isCutOff?: true;
  /** Whether a failover finds the migrated data. */
  readonly isKept?: true;
}

const HALF: Step = { name: 'one of two stores is migrated', at: 'half' };
const DONE: Step = { name: 'the deployment is done', isKept: true };
const STEPS: readonly Step[] = [
  { name: 'the old build stops', at: 'stop' },
  { name: 'the backup is taken', at: 'begun' },
  HALF,
  { name: 'both stores are migrated', at: 'ran' },
  { name: 'the release command runs', at: 'released' },
  { name: 'the new build starts', at: 'start-NEW' },
  { name: 'the new build serves, and the bucket has half the migration', at: 'half', isCutOff: true },
  DONE,
  { name: 'the backup is restored', fails: 'half', at: 'start-OLD' },
  {
    name: 'the old build serves again, and the bucket has half the migration',
    fails: 'half',
    at: 'half',
    isCutOff: true,
  },
  { name: 'the undo is done', fails: 'half' },
];

const PATIENCE = { limitMs: 180_000, againMs: 200 };

export const proof: Proof = {
  name: 'region-migrate',
  promise:
    'At whichever step of a migration or its undo the home dies, no build starts on a state that it cannot open.',
  skip: NO_REGION,
  run: ({ quick, note }) =>
    withScope(async (scope) => {
      const stage = await stageRegion(scope, { hosts: 2 });
      let [home, other] = [stage.host('web1'), stage.host('web2')];
      await bindAlbum(home, other);
      await commitAlbum(home, 1);
      await home.sh('idunn up album');
      const writers = new Writers(ALBUM, stage.hosts, 200);
      scope.after(() => writers.stop());
      const said = new SaidLosses();
      const failovers = (quick ? [HALF, DONE] : STEPS).map((step) => ({ step, failsOver: true }));
      const kills = [...failovers, ...(quick ? [] : STEPS.map((step) => ({ step, failsOver: false })))];
      const [unexpected, fenced]: [string[], (readonly [number, number])[]] = [[], []];
      const logs = new Map<Host, readonly string[]>();
      let [version, runsAtArrival] = [1, 0];
      for (const { step, failsOver } of kills) {
        await settled(stage, home);
        const beganMs = Date.now();
        await writers.more(5);
        await deployUntil(home, step, version);
        const runsBefore = await runsOn(other);
        logs.set(home, await albumSteps(home));
        await home.powerOff();
        if (step.at !== undefined && step.at !== 'stop' && !step.isCutOff) fenced.push([beganMs, Date.now()]);
        if (failsOver) {
          await declareEnded(stage, home);
          await writers.more(1);
        }
        if (!quick || step !== DONE) {
          await home.reboot();
          await home.sh(`rm -f ${ALBUM_ROOT}/wait-* ${ALBUM_ROOT}/fail-*`);
        }
        runsAtArrival += (await runsOn(other)) - runsBefore;
        if (failsOver) [home, other] = [other, home];
        said.hear(await settled(stage, home));
        const serves = await until(() => albumVersions(home), Boolean, PATIENCE);
        // A machine that boots again goes on with its deployment, which may end either way.
        const allowed = step.isKept ? [version + 1] : failsOver ? [version] : [version, version + 1];
        const line = `${failsOver ? 'failover' : 'reboot'} when ${step.name}: ${serves}`;
        if (!allowed.some((one) => serves === `build ${one}, rows ${one}, files ${one}`)) unexpected.push(line);
        version = Number(/\d+/.exec(serves));
        note(line);
      }
      await writers.stop();
      for (const host of stage.hosts) if (host.isOn()) logs.set(host, await albumSteps(host));
      const steps = [...logs.values()].flat();
      const count = (word: string): number => steps.filter((one) => one.startsWith(word)).length;
      const [misfits, starts] = [count('misfit'), count('start')];
      const { lost, unsaid } = audit(writers.written, await stored(home, ALBUM), said.of('album'));
      const lostAtFence = lost.filter(({ ackedMs }) => fenced.some(([from, to]) => from <= ackedMs && ackedMs <= to));
      return {
        figures: {
          kills: kills.length,
          starts,
          misfits,
          runsAtArrival,
          unexpected,
          writes: writers.written.length,
          lost: lost.length,
          unsaid: describe(unsaid),
        },
        claims: [
          claim('builds started, and none on a state that it cannot open', misfits === 0 && starts > kills.length),
          claim('a failover found a finished migration, and nothing of an unfinished one', unexpected.length === 0),
          claim('no arrival ran a migration or the release command', runsAtArrival === 0),
          claim('a death during a migration lost no write', lostAtFence.length === 0),
          claim('no write was lost outside a span that was said', unsaid.length === 0),
        ],
      };
    }),
};

const runsOn = async (host: Host): Promise<number> =>
  (await albumSteps(host)).filter((step) => step === 'begun' || step === 'released').length;

const settled = (stage: RegionStage, home: Host) =>
  stage.until(`album is safe on ${home.name}`, (view) => {
    const album = serviceIn(view, 'album');
    return (
      view.machines.every(({ name, state }) => state === 'alive' || !stage.host(name).isOn()) &&
      isSafe(album) &&
      album?.home === home.name
    );
  });

/** Deploys the next version up to the step, and lets the copy catch up: the bucket then holds what could do harm. */
async function deployUntil(home: Host, step: Step, version: number): Promise<void> {
  const at = step.at?.replace('OLD', `${version}`).replace('NEW', `${version + 1}`);
  const known = (await albumSteps(home)).length;
  await commitAlbum(home, version + 1);
  if (at !== undefined) await home.sh(`touch ${ALBUM_ROOT}/wait-${at}`);
  if (step.fails !== undefined) await home.sh(`touch ${ALBUM_ROOT}/fail-${step.fails}`);
  const deploying = home.run(['idunn', 'up', 'album']);
  const ended = async (): Promise<void> => {
    const { code, out, err } = await deploying;
    if ((code === 0) !== (step.fails === undefined)) throw new Error(`idunn up ended with ${code}: ${out}${err}`);
  };
  if (at === undefined) {
    await ended();
    return void (await until(
      () => viewOf(home),
      (view) => view !== null && serviceIn(view, 'album')?.copyProblem === null,
      PATIENCE,
    ));
  }
  await until(
    () => albumSteps(home),
    (steps) => steps.includes(at, known),
    PATIENCE,
  );
  // Idunn does not wait long for a program to stop.
  if (at !== 'stop') await copiedSince(home, 'album', Date.now());
  if (!step.isCutOff) return;
  await home.cutFromBucket(true);
  await home.sh(`rm ${ALBUM_ROOT}/wait-${at}`);
  await ended();
}
