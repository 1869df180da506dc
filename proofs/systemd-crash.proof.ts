import { PHASES } from '@idunn/authority';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { killIn } from '../tests/e2e/lib/kill-in.ts';
import { NO_SERVER } from '../tests/e2e/lib/server.ts';
import { PORT } from './lib/drivers/stage.ts';
import { journalClaims, systemdStage } from './lib/drivers/systemd-stage.ts';
import { startWriters } from './lib/drivers/writers.ts';
import { claim, type Proof, type ProofRun, spread } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

const QUICK: readonly string[] = ['activation-issued', 'incumbent-fenced'];

export const proof: Proof = {
  name: 'systemd-crash',
  promise: 'Under systemd a deployment survives the daemon’s death in each phase, with one writer and no unit left.',
  skip: NO_SERVER,
  run: (options) => withScope((scope) => crash(scope, options)),
};

async function crash(scope: Scope, { quick, note }: ProofRun): ReturnType<Proof['run']> {
  const stage = await systemdStage(scope);
  const writers = startWriters(scope, stage.server, { port: PORT, clients: 10, restMs: 100, name: 'light' });
  const phases = PHASES.filter((phase) => phase !== 'complete' && (!quick || QUICK.includes(phase)));
  const [outcomes, holders, recoveries]: [string[], string[], number[]] = [[], [await stage.settled()], []];
  const diedIn: string[] = [];
  for (const phase of phases) {
    await writers.moreAcked(10);
    await stage.change();
    const at = { pid: await stage.daemonPid(), target: 'ghostlight', phase, operation: `killed-in-${phase}` };
    const transaction = await killIn({ client: stage.client() }, at, (last) => diedIn.push(last));
    const killedMs = performance.now();
    const outcome = await stage.outcomeOf(transaction);
    recoveries.push(performance.now() - killedMs);
    outcomes.push(outcome);
    holders.push(await stage.settled());
    note(`killed at ${phase}, last told ${diedIn.at(-1)}: ${outcome}`);
  }

  await writers.moreAcked(10);
  const pid = await stage.daemonPid();
  process.kill(pid, 'SIGKILL');
  await writers.moreAcked(10);
  await stage.server.sh('systemctl restart idunn-main');
  const kept = await stage.settled();
  const written = await writers.stop();
  const { report, verdict } = written;
  const admitted = outcomes.filter((outcome) => outcome === 'admitted').length;
  return {
    figures: {
      kills: phases.length,
      killsInTheirPhase: phases.filter((phase, at) => phase === diedIn[at]).length,
      admitted,
      killToOutcomeMs: spread(recoveries),
      requests: report.requests,
      acked: report.acked.length,
      failed: report.failures.length,
      lost: verdict.lost,
      doubled: verdict.doubled,
    },
    claims: [
      claim('the next daemon admitted every deployment', admitted === phases.length),
      claim('after each, one unit was left: the new lease holder', new Set(holders).size === phases.length + 1),
      claim('killing and restarting an idle daemon touched no unit', kept === holders.at(-1)),
      claim('no request failed', report.failures.length === 0),
      ...journalClaims(written),
    ],
  };
}
