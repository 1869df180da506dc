import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, copyFile, mkdtemp, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Scope } from '../tests/e2e/lib/fleet.ts';
import { makePackage, packed } from '../tests/e2e/lib/packages.ts';
import { NO_PEBBLE, startPebble } from '../tests/e2e/lib/pebble.ts';
import { bootServer, NO_SERVER, type Server } from '../tests/e2e/lib/server.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { type App, ISSO, NODE_RED, nameOf, RADICALE } from './lib/own-server/apps.ts';
import { Owner, secondsSince } from './lib/own-server/owner.ts';
import { ask, Visitors } from './lib/own-server/visitors.ts';
import { claim, type Proof, type ProofRun } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

const MISSING = ['/usr/bin/sudo', '/usr/bin/pip', '/usr/bin/npm'].find((program) => !existsSync(program));

export const proof: Proof = {
  name: 'own-server',
  promise: 'A bare server runs published apps under their own names, and keeps them over a reboot and an upgrade.',
  skip: NO_SERVER || NO_PEBBLE || (MISSING !== undefined && `${MISSING} is not installed`),
  run: (options) => withScope((scope) => ownServer(scope, options)),
};

async function ownServer(scope: Scope, { quick, note }: ProofRun): ReturnType<Proof['run']> {
  const apps = quick ? [RADICALE] : [RADICALE, ISSO, NODE_RED];
  // The server shares this machine's network to reach the registries, so its public address is one of loopback.
  const address = `127.16.${randomInt(256)}.${randomInt(1, 255)}`;
  const pebble = await startPebble(scope, { httpPort: 80, tlsPort: 443, address });
  const downloads = await twoVersions(scope);
  const server = await bootServer(scope, { idunn: false, shared: [downloads, dirname(pebble.caFile)] });
  await server.sh(`echo ${address} ${apps.map(nameOf).join(' ')} >> /etc/hosts`);
  const owner = await Owner.of(server, note);

  const begun = performance.now();
  await owner.type(`sudo npm install --global ${downloads}/first.tgz`);
  await owner.type('sudo idunn setup --yes');
  await owner.type(`echo '${pebble.fleetTable}' | sudo tee --append /etc/idunn/fleet.toml`);
  for (const app of apps) await deploy(owner, app, address);
  const site = { address, root: await pebble.root() };
  for (const app of apps) await ask(app, site, app.prepare ?? app.read);
  const [toServingS, commands] = [secondsSince(begun), owner.typed.length];

  const visitors = apps.map((app) => new Visitors(app, site));
  const stop = async (): Promise<void> => void (await Promise.all(visitors.map((each) => each.stop())));
  scope.after(stop);
  const writes = async (count: number): Promise<void> => {
    const before = visitors.map(({ acked }) => acked.length);
    const since = () => visitors.map(({ acked }, index) => acked.length - (before[index] ?? 0));
    await until(since, (counts) => counts.every((each) => each >= count));
  };
  const some = quick ? 10 : 100;
  await writes(some);

  note('reboot');
  const rebootFrom = performance.now();
  await server.reboot();
  await writes(1);
  const [rebootTo, rebootS] = [performance.now(), secondsSince(rebootFrom)];
  await writes(some);

  const before = await seen(server);
  await owner.type(`sudo npm install --global ${downloads}/second.tgz`);
  const upgradeFrom = performance.now();
  await owner.type('sudo idunn upgrade');
  const upgradeS = secondsSince(upgradeFrom);
  await writes(some);
  const after = await seen(server);
  await owner.type('sudo idunn doctor');
  await stop();

  const failures = visitors.flatMap((each) => each.failures);
  const failed = failures.filter(({ begunMs, endedMs }) => endedMs < rebootFrom || begunMs > rebootTo);
  const failedInReboot = failures.length - failed.length;
  const lost = (await Promise.all(visitors.map((each) => each.lost()))).reduce((sum, each) => sum + each);
  const acked = visitors.reduce((sum, each) => sum + each.acked.length, 0);
  for (const { said } of failed.slice(0, 5)) note(said);
  return {
    figures: {
      apps: apps.map((app) => app.package),
      commands,
      toServingS,
      rebootS,
      upgradeS,
      acked,
      failed: failed.length,
      failedInReboot,
      lost,
    },
    claims: [
      claim('no request failed outside the reboot', failed.length === 0),
      claim('the reboot was one: requests failed during it', failedInReboot > 0),
      claim('every acknowledged write is there', lost === 0),
      claim('each name got one certificate, and kept it', pebble.issued() === apps.length),
      claim(
        'the upgrade replaced the daemon and the router',
        before.own.every((pid) => !after.own.includes(pid)),
      ),
      claim(
        'the upgrade touched no app',
        before.apps.length >= apps.length && before.apps.join() === after.apps.join(),
      ),
    ],
  };
}

async function deploy(owner: Owner, app: App, address: string): Promise<void> {
  const { target } = app;
  await owner.type(`git init ${target}`);
  for (const line of app.files) await owner.type(line, target);
  await owner.type('git add . && git commit -m "The app"', target);
  await owner.type(`sudo idunn init --domain ${nameOf(app)} ${app.init}`.trim(), target);
  await owner.type(`sudo sed -i s/0.0.0.0/${address}/ /etc/idunn/bindings/${target}.toml`, target);
  await owner.type('git add . && git commit -m "Say how it is deployed"', target);
  await owner.type(`sudo idunn up ${target}`, target);
}

/** The processes of Idunn's daemon and router, and those of the apps' users. */
async function seen(server: Server): Promise<{ readonly own: readonly number[]; readonly apps: readonly number[] }> {
  const lines = (await server.sh('ps -e -o pid=,user:32=,args=')).split('\n');
  const pids = (pattern: RegExp) => lines.filter((line) => pattern.test(line)).map((line) => Number.parseInt(line, 10));
  const own = pids(/@idunn\/(?:daemon|router)\/dist\/main\.js/);
  if (own.length < 2) throw new Error(`no daemon and router among:\n${lines.join('\n')}`);
  return { own, apps: pids(/^\s*\d+ idunn-/) };
}

/** A directory with two builds of this checkout as npm installs them. */
async function twoVersions(scope: Scope): Promise<string> {
  const downloads = await mkdtemp('/tmp/idownloads-');
  scope.after(() => rm(downloads, { recursive: true, force: true }));
  await chmod(downloads, 0o755);
  for (const name of ['first', 'second']) {
    const root = join(downloads, name);
    makePackage(root);
    // With a Node of its own, as a real package has.
    await copyFile(process.execPath, join(root, `dist/node_modules/node-linux-${process.arch}/bin/node`));
    packed(root);
  }
  return downloads;
}
