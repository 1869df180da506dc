// The project's home loses its cable and all its processes at once. A person confirms that, and boots it again later.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Host } from '../../../tests/e2e/lib/region.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { COMMIT, serviceIn, viewOf } from '../region/stage.ts';
import { NAME } from './files.ts';
import { CLONE, volumesOn } from './site.ts';
import { type Audit, PATIENT, type RegionEvent, type Stage } from './stage.ts';

const LOSS_AIM_MS = 90_000;
/** How far the round has come at each cut. The first is the worst: just before the next copy. */
const SHARES_OF_ROUND = [0.95, 0.05, 0.5, 0.2];

interface Cut {
  readonly lostWrites: number;
  /** From the oldest lost write to the cut. */
  readonly lostMs: number;
  /** The same by `idunn status`, just before the cut. */
  readonly saidMs: number;
  /** The lost writes from before the time that `status` named, beforehand or afterwards. */
  readonly unsaid: number;
  /** From the cut to the next write. The person confirms at once. */
  readonly backMs: number;
}

type Outcome = { readonly cut: Cut; readonly audit: Audit };

/** Cuts the power of `home`. `takeOver` has the commands that a person then types on `next`. */
async function cutPower(stage: Stage, home: Host, next: Host, takeOver: () => Promise<unknown>): Promise<Outcome> {
  const { clients } = stage;
  const saidSinceMs = Date.parse((await stage.possibleLoss(home))?.since ?? '');
  await home.powerOff();
  const offMs = Date.now();
  clients.addresses = [next.address];
  clients.hangUp();

  await takeOver();
  await clients.more(1, PATIENT.limitMs);
  const backMs = Date.now() - offMs;
  stage.home = next;
  const { lost, ...audit } = await stage.audit();
  const view = await viewOf(next);
  const reportedSinceMs = (view && serviceIn(view, NAME)?.losses.at(-1)?.fromMs) ?? Number.NaN;
  // A time that is missing covers no write.
  const unsaid = lost.filter(({ answeredMs }) => !(answeredMs >= Math.max(saidSinceMs, reportedSinceMs))).length;
  const lostMs = offMs - Math.min(offMs, ...lost.map(({ answeredMs }) => answeredMs));
  return { cut: { lostWrites: lost.length, lostMs, saidMs: offMs - saidSinceMs, unsaid, backMs }, audit };
}

/** Types a command at a terminal, and confirms there that `dead` is off. */
const confirming = (host: Host, line: string, dead: Host) =>
  host.run(['script', '-qec', line, '/dev/null'], { input: `${dead.name} is off\n` });

/** The other member takes over. The old home then returns with its old data and containers, and gets requests again. */
async function failOver(stage: Stage, home: Host): Promise<Outcome> {
  const other = stage.otherThan(home);
  // A beat that was on its way makes the first confirmation void.
  const confirm = () => confirming(other, `idunn region ended ${home.name}`, home);
  const outcome = await cutPower(stage, home, other, () =>
    until(confirm, ({ code }) => code === 0, { againMs: 1_000 }),
  );
  await home.reboot();
  await stage.steadyHome();
  stage.clients.addresses = [other.address, home.address];
  await home.sh(`idunn region dismiss ${NAME} --confirm ${NAME}`);
  return outcome;
}

function judge(stage: Stage, event: string, cuts: readonly Cut[]): void {
  const most = (figure: keyof Cut): number => Math.max(...cuts.map((one) => one[figure]));
  const [lostMs, saidMs, unsaid] = [most('lostMs'), most('saidMs'), most('unsaid')];
  stage.report(event, {
    count: cuts.length,
    lostWrites: most('lostWrites'),
    lostMs,
    saidMs,
    unsaid,
    backMs: most('backMs'),
  });
  stage.claim(`${event}: the loss was within what status had said`, unsaid === 0 && Number.isFinite(saidMs));
  stage.aim(`${event}, the longest loss that status said, in ms`, saidMs, LOSS_AIM_MS);
}

export const powerCuts: RegionEvent = async (stage, count) => {
  const cuts: Cut[] = [];
  while (cuts.length < count) {
    const home = await stage.steadyHome();
    // A copy of this home's own must be in the bucket, and not only the one that it started from.
    const { since, round } = await until(
      async () => ({ ...(await stage.possibleLoss(home)), home: await viewOf(home) }),
      (loss) => Date.parse(loss.since ?? '') > ((loss.home && serviceIn(loss.home, NAME)?.came?.atMs) ?? 0),
      { ...PATIENT, againMs: 3_000 },
    );
    const share = SHARES_OF_ROUND[cuts.length % SHARES_OF_ROUND.length] ?? 0;
    await pause(Math.max(0, Date.parse(since ?? '') + share * (round?.everyMs ?? 0) - Date.now()));
    const { cut } = await failOver(stage, home);
    stage.note(`power cut ${cuts.push(cut)}: ${JSON.stringify(cut)}`);
  }
  stage.claim(
    'the power cuts did lose writes',
    cuts.some(({ lostWrites }) => lostWrites > 0),
  );
  judge(stage, 'powerCuts', cuts);
};

export const cutDuringMigration: RegionEvent = async (stage, count) => {
  const cuts: Cut[] = [];
  while (cuts.length < count) {
    const home = await stage.steadyHome();
    const deploy = `echo ${cuts.length + 1} > app/schema; ${COMMIT}; idunn up ${NAME} --from . --detach || test $? = 4`;
    await stage.site.host('web1').sh(deploy, { directory: CLONE });
    await until(() => existsSync(join(volumesOn(home), 'uploads/migrating')), Boolean, PATIENT);
    const { cut, audit } = await failOver(stage, home);
    stage.note(`power cut during migration ${cuts.push(cut)}: ${JSON.stringify(cut)}`);
    stage.claim('the old version came back on data that was not migrated', audit.schema === 0 && !audit.isHalfMigrated);
  }
  judge(stage, 'migrationCuts', cuts);
};

/** The region shrinks to one machine, which dies. A server that has only the region's code takes over. */
export const replacement: RegionEvent = async (stage) => {
  const [home, spare] = [await stage.steadyHome(), stage.site.host('spare')];
  stage.clients.addresses = [home.address];
  await stage.otherThan(home).sh('idunn region leave');
  const code = await home.sh('idunn region code');
  const { cut } = await cutPower(stage, home, spare, async () => {
    // Without a terminal, the command joins and then stops at its question.
    await spare.run(['idunn', 'region', 'replace'], { input: code });
    const replaced = await confirming(spare, 'idunn region replace', home);
    if (replaced.code !== 0) throw new Error(replaced.out);
  });
  judge(stage, 'replacement', [cut]);
};
