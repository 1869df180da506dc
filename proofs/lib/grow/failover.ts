import { createClient, type RegionAnswer } from '@idunn/client';
import { until } from '../../../tests/e2e/lib/until.ts';
import { isSafe, serviceIn } from '../region/stage.ts';
import type { App } from './app.ts';
import { runsOn, underWrites } from './moves.ts';
import type { Writer } from './visitors.ts';
import type { Machine } from './world.ts';

const PATIENT = { limitMs: 180_000, againMs: 1_000 };
/** The exit code of an agent whose machine the fleet has removed. */
const AGENT_REMOVED = 78;
const clientOf = (machine: Machine) => createClient(machine.path('/run/idunn/main/operator.sock'));

async function regionOn(machine: Machine): Promise<RegionAnswer> {
  const answer = await clientOf(machine).region();
  if (!answer.ok) throw new Error(answer.refusal.reason);
  return answer.value;
}

/** Makes a region of web1 and web3, moves the app there from its agent, drains it, and then cuts web1's power. */
export async function failOverInRegion(app: App, writer: Writer): Promise<void> {
  const { web1, web3, bucket } = app.world;
  const row = app.row('failover');
  await row.type(`idunn region init ${bucket.url}`);
  await row.type('idunn region join root@web3');
  await underWrites(app, writer, { name: 'regionMove', to: web3 }, () => row.type(`idunn move ${app.name} web3`));
  row.end({ commands: 3, handLines: 0 });
  await underWrites(app, writer, { name: 'drain', to: web1 }, () => app.type('idunn drain web3'));
  await app.type('idunn drain web3 --end');
  await until(async () => serviceIn(await regionOn(web3), app.name), isSafe, PATIENT);

  await web1.powerOff();
  await writer.stop();
  await app.world.point(app.domain, web3);
  const stateOfWeb1 = async () => (await regionOn(web3)).machines.find(({ name }) => name === 'web1')?.state;
  await until(stateOfWeb1, (state) => state === 'silent', PATIENT);
  await app.type('idunn region ended web1');
  await until(() => app.get('/').catch(() => null), Boolean, PATIENT);
  await judgeLoss(app, writer, serviceIn(await regionOn(web3), app.name)?.losses.at(-1)?.fromMs ?? Number.NaN);
}

/** Cuts the power of the machine that runs the app, and restores the app from its off-site backups. */
export async function replaceLostMachine(app: App, writer: Writer, lost: Machine, next: Machine): Promise<void> {
  const { bucket, web1 } = app.world;
  const before = (await app.status()).possibleLoss?.kind;
  app.claim('without off-site backups, the status said that everything could be lost', before === 'everything');
  const row = app.row('failover', next);
  await row.type(`idunn offsite init ${bucket.url}`);
  await row.type('idunn offsite backup');
  const sinceMs = Date.parse((await app.status()).possibleLoss?.since ?? '');
  await writer.more();

  await lost.powerOff();
  await writer.stop();
  await app.world.point(app.domain, next);
  const on = next === web1 ? next.name : `root@${next.name}`;
  await row.type(`idunn offsite restore ${bucket.url} --key ~/idunn-offsite.key --service ${app.name} --on ${on}`);
  row.end({ commands: 3, handLines: 0 });
  await until(() => app.get('/').catch(() => null), Boolean, PATIENT);
  await judgeLoss(app, writer, sinceMs);

  await lost.reboot();
  await until(() => hasDecided(app, lost), Boolean, PATIENT);
}

/** Whether the daemon of the returned machine knows that the app is elsewhere, or its agent has been turned away. */
async function hasDecided({ world, name }: App, returned: Machine): Promise<boolean> {
  if (returned !== world.web1) {
    const code = await returned.sh(
      `systemctl show --value --property ExecMainStatus idunn-main.${returned.name}.service`,
    );
    return Number(code) === AGENT_REMOVED;
  }
  const answer = await clientOf(returned).status();
  return answer.ok && answer.value.targets.some(({ target, away }) => target === name && Boolean(away));
}

/** Idunn said that it keeps every write from before `sinceMs`. */
async function judgeLoss(app: App, writer: Writer, sinceMs: number): Promise<void> {
  const lost = await app.lost(writer.acked);
  const promised = writer.acked.filter(({ ackedMs }) => ackedMs < Math.floor(sinceMs));
  const unsaid = promised.filter((write) => lost.includes(write)).length;
  const writes = writer.acked.length;
  app.figures['kill'] = { writes, saidAtRisk: writes - promised.length, lost: lost.length, unsaid };
  app.claim('the status vouched for most writes', promised.length > writes / 2);
  app.claim('the kill lost only what the status said', unsaid === 0);
}

export async function staysOff(app: App, returned: Machine): Promise<void> {
  app.claim(`${returned.name} came back, and did not start the app`, !(await runsOn(returned)));
}
