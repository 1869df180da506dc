import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { PORT } from '../drivers/stage.ts';
import { deployUnderLoad } from '../drivers/under-load.ts';
import { startWriters } from '../drivers/writers.ts';
import { judge } from '../judge.ts';
import { type Claim, claim, type Figures, type ProofRun } from '../proof.ts';
import type { Place } from './places.ts';
import { MARK, Service, type Serving, STATE_ROOT, TARGET } from './service.ts';

export interface Result {
  readonly claims: readonly Claim[];
  /** Of the deployments with which the scenario begins. The counts below are of the steps after them. */
  readonly deployments: Figures;
  readonly acked: number;
  /** Requests that failed on their first try, apart from `turnedAway`. */
  readonly failed: number;
  readonly lost: number;
  /** Requests that got the documented 503 while the restore had stopped the service. */
  readonly turnedAway: number;
}

interface Backup {
  readonly file: string;
  readonly kind: string;
}

const [FIRST, SECOND] = ['first-secret-word', 'second-secret-word'];
/** The new secret, the migration, one more deployment and its rollback. */
const EPOCHS_OF_STEPS = 4;

/** The same commands for every place. After each, the service itself says what it runs and what it reads. */
export async function runScenario(scope: Scope, place: Place, { quick, note }: ProofRun): Promise<Result> {
  const service = new Service(place);
  const idunn = (...words: readonly string[]) => service.idunn(words);
  const [clients, writesBetween] = quick ? [5, 20] : [20, 500];
  const rounds = quick ? 1 : 20;
  const write = (name: string) => startWriters(scope, place.host, { port: PORT, clients, restMs: 100, name });
  const claims: Claim[] = [];
  const holds = (says: string, ...all: readonly boolean[]): void => {
    claims.push(claim(says, all.every(Boolean)));
    note(says);
  };

  await service.prepare();
  await service.idunn(['secret', 'set', TARGET, 'WORD'], FIRST);
  const stage = { server: place.host, up: place.up, change: async () => void (await service.change()) };
  const underLoad = await deployUnderLoad(scope, stage, { quick, note }, rounds);
  claims.push(...underLoad.claims.map((one) => claim(`deploy: ${one.says}`, one.holds)));
  const groups = await service.groups();
  note(`control groups: ${groups.join(', ')}`);
  holds('the service runs in this place', groups.length > 0, ...groups.map((group) => place.group.test(group)));
  let writers = write('before');
  await writers.moreAcked(writesBetween);
  /** Every step is followed by writes, so each process that the scenario starts is a writer. */
  const after = async (step: Promise<unknown>): Promise<Serving> => {
    await step;
    await writers.moreAcked(writesBetween);
    return service.serving();
  };

  const [second, deployed] = [await service.newest(), await service.serving()];
  holds('deploy: the new commit serves, with the stored secret', runs(deployed, second), deployed.word === FIRST);

  const rotated = await after(service.idunn(['secret', 'rotate', TARGET, 'WORD'], SECOND));
  holds('secret: the service has the new value', rotated.word === SECOND);

  const third = await service.migrate();
  const migrated = await after(idunn('up', TARGET));
  holds('migrate: it ran once on the state', migrated.revision === third, hasMarks(migrated, 'migration'));

  const backupBeganMs = Date.now();
  const backup = JSON.parse(await idunn('backup', TARGET, '--json')) as Backup;
  await after(idunn('backup', TARGET, '--verify', backup.file));

  const mark = ['--', place.node, '--eval', MARK, STATE_ROOT, 'exec'];
  const looked = await place.home.run(['idunn', 'exec', TARGET, ...mark]);
  const isReadOnly = looked.code === 1 && /readonly database/.test(looked.err);
  holds('exec: it reads the state, and cannot write it', /^read [1-9]/.test(looked.out), isReadOnly);
  if (!isReadOnly) note(`exec ended with ${looked.code}: ${looked.out}${looked.err}`);
  const mended = await after(idunn('exec', TARGET, '--with-lease', ...mark));
  holds('exec --with-lease: it writes the state', hasMarks(mended, 'migration', 'exec'));

  const worked = await after(idunn('job', 'run', TARGET, 'mark'));
  holds('job: it ran once on the state', hasMarks(worked, 'migration', 'exec', 'job'));

  const older = await service.newest();
  await service.change();
  const newer = await service.newest();
  const asMeant = [runs(await after(idunn('up', TARGET)), newer)];
  await service.removeRepository();
  let back = await after(idunn('rollback', TARGET));
  holds('roll back: the commit before serves again, without the repository', runs(back, older));
  for (let round = 0; round < rounds; round++) {
    const forward = await after(idunn('rollback', TARGET, '--to', newer.revision));
    back = await after(idunn('rollback', TARGET));
    asMeant.push(runs(forward, newer), runs(back, older));
  }
  holds('forward and back: the file that runs has the digest of the commit that was meant', ...asMeant);
  const before = await writers.stop();
  const epochs = 1 + rounds + EPOCHS_OF_STEPS + 2 * rounds;
  holds('each of these processes wrote under its own epoch', before.verdict.epochs === epochs);

  writers = write('during');
  await writers.moreAcked(writesBetween);
  const restored = await after(idunn('restore', TARGET, '--from', backup.file));
  const during = await writers.stop();
  const inBackup = before.report.acked.filter(({ receivedAtMs }) => receivedAtMs < backupBeganMs);
  const onRestored = during.report.acked.filter(({ epoch }) => epoch > back.epoch);
  const onReplaced = during.report.acked.filter(({ epoch }) => epoch <= back.epoch);
  const ofBackup = judge(during.events, [...inBackup, ...onRestored]);
  holds(
    'back up, restore: the state is that of the backup, and takes writes',
    hasMarks(restored, 'migration'),
    judge(during.events, onReplaced).lost === onReplaced.length,
    [inBackup, onReplaced, onRestored].every(({ length }) => length >= writesBetween / 2),
  );

  // A restore sets the newer writes aside in a backup of its own. Restoring that one shows that none of them is lost.
  const { backups } = JSON.parse(await idunn('backup', TARGET, '--list', '--json')) as { backups: Backup[] };
  await idunn('restore', TARGET, '--from', backups.find(({ kind }) => kind === 'replaced')?.file ?? 'none');
  writers = write('after');
  holds('the restore can be undone', hasMarks(await after(Promise.resolve()), 'migration', 'exec', 'job'));
  const last = await writers.stop();
  const whole = judge(last.events, [...before.report.acked, ...onReplaced, ...last.report.acked]);
  holds(
    'no write was doubled, the hash chain is intact, and epochs only rise',
    ...[ofBackup, whole].map(({ doubled, chainIntact, epochsRise }) => doubled === 0 && chainIntact && epochsRise),
  );
  if (place.lastClaim !== undefined) claims.push(await place.lastClaim());

  const reports = [before, during, last].map(({ report }) => report);
  const isTurnedAway = (failure: string): boolean => /^\S+ \S+ 503 /.test(failure);
  const failures = [
    ...before.report.failures,
    ...during.report.failures.filter((failure) => !isTurnedAway(failure)),
    ...last.report.failures,
    ...reports.flatMap(({ strays }) => strays),
  ];
  for (const failure of failures.slice(0, 5)) note(`failed: ${failure}`);
  return {
    claims,
    deployments: underLoad.figures,
    acked: reports.flatMap(({ acked }) => acked).length,
    failed: failures.length,
    lost: ofBackup.lost + whole.lost,
    turnedAway: during.report.failures.filter(isTurnedAway).length,
  };
}

const runs = (serving: Serving, { revision, digest }: Pick<Serving, 'revision' | 'digest'>): boolean =>
  serving.revision === revision && serving.digest === digest;

/** Exactly these programs have written, in this order, and each had the secret. */
const hasMarks = ({ marks }: Serving, ...names: readonly string[]): boolean =>
  marks.join() === names.map((name) => `${name} ${SECOND}`).join();
