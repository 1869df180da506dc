import { readFile, writeFile } from 'node:fs/promises';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { makeNamespace } from '../tests/e2e/lib/network.ts';
import { NO_SERVER } from '../tests/e2e/lib/server.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { PORT, REPOSITORY } from './lib/drivers/stage.ts';
import { journalClaims, type SystemdStage, systemdStage } from './lib/drivers/systemd-stage.ts';
import { startWriters } from './lib/drivers/writers.ts';
import { claim, type Proof, type ProofRun, spread } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

type Side = 'before' | 'after';

/** Stands still while a file is there. It is in `/run`, so a reboot takes it away. */
const STALL = `import { existsSync } from 'node:fs';
const stall = (side) => {
  if (!existsSync('/run/stall-' + side)) return;
  console.log('stalled ' + side + ' the fence');
  return new Promise(() => {});
};
`;

export const proof: Proof = {
  name: 'reboot',
  promise: 'A reboot in the middle of a promotion, before or after the fence, ends with one writer and loses no write.',
  skip: NO_SERVER,
  run: (options) => withScope((scope) => reboots(scope, options)),
};

async function reboots(scope: Scope, { quick, note }: ProofRun): ReturnType<Proof['run']> {
  // One network for all boots, so that the writers go on through them.
  const { pid } = await makeNamespace(scope);
  const stage = await systemdStage(scope, { network: async () => `/proc/${pid}/ns/net` });
  const { server } = stage;
  const main = `${REPOSITORY}/src/main.js`;
  const stalling = (await readFile(server.path(main), 'utf8'))
    .replace('idunn.warm();', "await stall('before');\nidunn.warm();")
    .replace('() => journal.create()', "() => stall('after') ?? journal.create()");
  await writeFile(server.path(main), STALL + stalling);
  await server.sh('git add src', { directory: REPOSITORY });
  const writers = startWriters(scope, server, { port: PORT, clients: 10, restMs: 100, name: 'light' });
  const [outcomes, backMs]: [string[], number[]] = [[], []];
  let [placed, replaced] = [0, 0];
  for (const how of quick ? (['power-cut'] as const) : (['power-cut', 'orderly'] as const)) {
    for (const side of ['before', 'after'] as const) {
      const incumbent = await stage.settled();
      await writers.moreAcked(20);
      const { transaction, holder, phase } = await stallPromotion(stage, side, `${how}-${side}`);
      if ((holder === incumbent) === (side === 'before')) placed += 1;
      const begun = performance.now();
      await server.reboot(how);
      await writers.moreAcked(20);
      backMs.push(performance.now() - begun);
      outcomes.push(await stage.outcomeOf(transaction));
      if (![incumbent, holder].includes(await stage.settled())) replaced += 1;
      note(`${how} ${side} the fence, in ${phase}: ${outcomes.at(-1)}`);
    }
  }
  await stage.change();
  const last = (await stage.up()).outcome.outcome;
  const written = await writers.stop();
  const { report, verdict } = written;
  return {
    figures: {
      reboots: outcomes.length,
      outcomes,
      rebootToWritesMs: spread(backMs),
      acked: report.acked.length,
      failedInReboots: report.failures.length,
      lost: verdict.lost,
      doubled: verdict.doubled,
    },
    claims: [
      claim('at each reboot the lease row was on the intended side of the fence', placed === outcomes.length),
      claim(
        'each deployment ended without an operator',
        outcomes.every((outcome) => /^(?:admitted|aborted|rolled-back)/.test(outcome)),
      ),
      claim('after each, one new unit held the lease, and no other was there', replaced === outcomes.length),
      claim('the next deployment was admitted', last === 'admitted'),
      ...journalClaims(written),
    ],
  };
}

/** Begins a deployment, and answers once its candidate stands still on one side of the fence. */
async function stallPromotion(stage: SystemdStage, side: Side, operationId: string) {
  const { server } = stage;
  await writeFile(server.path(`/run/stall-${side}`), '');
  await stage.change();
  const receipt = await stage.client().command({ kind: 'up', operationId, target: 'ghostlight', ref: null });
  if (!receipt.ok) throw new Error(receipt.refusal.reason);
  await until(
    () => server.run(['journalctl', '--boot', '--identifier=ghostlight', '--output=cat']),
    ({ out }) => out.includes(`stalled ${side} the fence`),
  );
  const at = await stage.target();
  return { transaction: receipt.value.transaction, holder: at?.lease?.activation, phase: at?.transaction?.phase };
}
