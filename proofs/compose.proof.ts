import { enterComposeHost, NO_COMPOSE_HOST, noImages } from '../tests/e2e/lib/compose-host.ts';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import type { Deployed } from './lib/compose/deploy.ts';
import { type ProjectReport, runProject, WRITES_AROUND_STEP } from './lib/compose/run-project.ts';
import { SHAPES } from './lib/compose/shapes.ts';
import { startWitness, type Witness } from './lib/compose/witness.ts';
import { type Claim, claim, type Proof, type ProofRun, spread } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

const FAILURES_SHOWN = 5;

export const proof: Proof = {
  name: 'compose',
  promise: 'Compose projects go live as they are written, and deployments, failures and a restore lose nothing.',
  skip: NO_COMPOSE_HOST || noImages(...SHAPES.flatMap(({ images }) => images)),
  async run(run) {
    await enterComposeHost();
    return withScope((scope) => measure(scope, run));
  },
};

async function measure(scope: Scope, run: ProofRun): ReturnType<Proof['run']> {
  const witness = await startWitness(scope);
  const names = process.env['IDUNN_PROJECTS']?.split(',');
  const shapes = SHAPES.filter(({ name }) => names?.includes(name) ?? true);
  const reports: ProjectReport[] = [];
  // One at a time, or each project's waits would measure the builds and daemons of the others.
  for (const shape of shapes) {
    try {
      reports.push(await withScope((own) => runProject(own, shape, witness, run)));
    } catch (error) {
      run.note(String(error));
    }
  }

  const sum = (count: (report: ProjectReport) => number): number => reports.reduce((n, one) => n + count(one), 0);
  const deployments = reports.flatMap((one) => one.deployments);
  const failures = reports.flatMap(({ name, load }) =>
    [...load.failures, ...load.strays].map((one) => `${name}: ${one}`),
  );
  const live = new Set(witness.events.filter(({ isCopy }) => !isCopy).map(({ id }) => id));
  const callers = new Set([...witness.callers, ...reports.flatMap((one) => one.callers)]);
  const figures = {
    projects: reports.length,
    handLines: sum(({ handLines }) => handLines),
    deployments: deployments.length,
    kills: deployments.filter(({ isKilled }) => isKilled).length,
    requests: sum(({ load }) => load.requests),
    writes: sum(({ load }) => load.acked.length),
    failed: failures.length,
    lost: sum(({ lost }) => lost),
    escapeAttempts: witness.attempts.length,
    escaped: [...callers].filter((id) => !live.has(id)).length,
    freezes: witness.freezes.length,
    longestFreezeMs: spread(witness.freezes.map(({ ms }) => ms)).max,
    longestWaitMs: spread(reports.flatMap(({ load }) => load.latenciesMs)).max,
    each: reports.map((report) => summaryOf(report, witness)),
  };
  for (const failure of [...new Set(failures)].slice(0, FAILURES_SHOWN)) run.note(failure);
  return {
    figures,
    claims: [
      claim('every project ran to its end', reports.length > 0 && reports.length === shapes.length),
      claim('no line was written by hand', figures.handLines === 0),
      claim('no request failed', figures.failed === 0),
      claim('no acknowledged write was lost', figures.lost === 0),
      claim('no copy reached the host, the live project or its data', figures.escaped === 0),
      claim('freezes were seen', figures.freezes > 0),
      ...reports.flatMap((report) => claimsOf(report, witness)),
    ],
  };
}

function claimsOf(
  { name, deployments, missedKills, load, isRestored, callers }: ProjectReport,
  witness: Witness,
): Claim[] {
  const failing = (fails: Deployed['fails']): Deployed[] => deployments.filter((one) => one.fails === fails);
  const sound = failing(undefined);
  const isUndone = ({ version, refusal, served, isMigrated }: Deployed): boolean =>
    refusal.includes(`migration ${version} deleted every record`) &&
    served === (sound.findLast((one) => one.version < version)?.version ?? 0) &&
    !isMigrated;
  const touchedLive = ({ events }: Deployed): boolean => events.some((one) => !one.isCopy && one.action !== 'freeze');
  const attempts = witness.attempts.filter(({ target }) => target === name).length;
  return [
    claim(
      `${name}: each sound release was admitted, migrated and served`,
      sound.every((one) => one.outcome === 'admitted' && one.isMigrated && one.served === one.version),
    ),
    claim(
      `${name}: a migration that fails was stopped on the copy, with its own message`,
      failing('always').every((one) => isUndone(one) && !touchedLive(one)),
    ),
    claim(
      `${name}: a migration that fails only live was undone with its data`,
      failing('live').every((one) => isUndone(one) && touchedLive(one)),
    ),
    claim(
      `${name}: unchanged containers kept running, except in an undo`,
      deployments.every(({ fails, disturbed }) => fails === 'live' || disturbed.length === 0),
    ),
    claim(`${name}: the daemon was killed at each planned step`, missedKills === 0),
    claim(`${name}: a backup under writes started, and was restored`, isRestored),
    claim(`${name}: clients wrote throughout`, load.acked.length >= deployments.length * WRITES_AROUND_STEP),
    claim(
      `${name}: each sound release tried to get out of its copy, and got out of the live project`,
      attempts >= sound.length && callers.filter((id) => witness.callers.has(id)).length >= sound.length,
    ),
  ];
}

function summaryOf({ name, load, lost }: ProjectReport, { freezes }: Witness): string {
  const freezeMs = spread(freezes.filter(({ target }) => target === name).map(({ ms }) => ms)).max;
  const counts = `${load.failures.length} of ${load.requests} failed, ${lost} of ${load.acked.length} lost`;
  const waitMs = spread(load.latenciesMs).max;
  return `${name}: ${counts}; longest freeze ${Math.round(freezeMs)} ms, wait ${Math.round(waitMs)} ms`;
}
