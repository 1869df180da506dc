import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { TargetStatus } from '@idunn/client';
import { endFleet } from '../../scripts/lib/end-fleet.mjs';
import { addAttended, addPlain } from './lib/attended.ts';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { NO_MINIO, startMinio } from './lib/minio.ts';
import { makeFleetWithAgent, NODE } from './lib/routed-agent.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';
import { until } from './lib/until.ts';

const skip = NO_MINIO || NO_SSHD;

/** `/NAME` stores an upload. Each answer has the secret and the uploads. */
const SERVER = `const [fs, [port, uploads]] = [require('node:fs'), process.argv.slice(2)];
fs.mkdirSync(uploads, { recursive: true });
require('node:http').createServer(({ url }, response) => {
  if (url !== '/') fs.writeFileSync(uploads + url, '');
  response.end([process.env.TOKEN, ...fs.readdirSync(uploads)].join(' '));
}).listen(port, '127.0.0.1');`;
const UPLOADS = '[state]\nschema = "shop/1"\n[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"\n';
const SECRET = '[environment]\nTOKEN = { secret = "token" }\n[secret.token]\nstored = true\ngenerate = true\n';

const portOf = (fleet: Fleet, offset: number): number => Number(new URL(fleet.url).port) + offset;
const powerOff = ({ directory, runtime }: Fleet) => endFleet({ fleet: directory, runtime, graceMs: 0 });

async function must(fleet: Fleet, ...words: string[]): Promise<string> {
  const { code, out, err } = await fleet.idunn(...words);
  assert.equal(code, 0, `${words.join(' ')}: ${err}${out}`);
  return out.trim();
}

async function statusOf(fleet: Fleet, target = 'shop'): Promise<TargetStatus> {
  const status = await fleet.client.status(target);
  return (status.ok && status.value.targets[0]) || assert.fail(`no status of ${target}`);
}

const visit = async (fleet: Fleet, path = '/'): Promise<string> =>
  (await fetch(new URL(path, (await statusOf(fleet)).url))).text();

/** Its commits are pushed, so only the daemon has them. */
async function addShop(fleet: Fleet, root: string, hasServers = false): Promise<void> {
  await mkdir(root, { recursive: true });
  const variables = ['TOKEN', ...(hasServers ? ['DATABASE_URL', 'REDIS_URL'] : [])];
  await addAttended(fleet, {
    target: 'shop',
    files: { 'main.cjs': SERVER },
    service: `path = "main.cjs"
interpreter = "node"
args = ["{endpoint-port}", "{state-path:uploads}"]
required_environment = ${JSON.stringify(variables)}
protocol = "http"
routed = true`,
    health: 'kind = "http"\npath = "/"',
    recipe: UPLOADS + (hasServers ? '[[state.store]]\nid = "db"\nkind = "postgres"\n' : ''),
    binding: `[state]\nroot = "${root}"\nbackup_schedule = "0 3 * * *"\n${SECRET}`,
    interpreter: { name: 'node', path: NODE },
    port: portOf(fleet, 16),
  });
  const file = join(fleet.directory, 'bindings/shop.toml');
  await writeFile(file, (await readFile(file, 'utf8')).replace(/^origin = .*\nref = .*/m, 'push = true'));
}

/** Uploads everything. Returns the words that restore from that bucket, and a laptop that types in the clone. */
async function backUp(t: TestContext, fleet: Fleet) {
  const [minio, sshd] = [await startMinio(t), await startSshd(t)];
  const access = [minio.url, '--key', join(sshd.laptop, 'key'), '--credentials-file', minio.credentialsFile];
  // The daemon installs restic itself.
  assert.match(await must(fleet, 'offsite', 'init', ...access), /with restic/);
  await must(fleet, 'offsite', 'backup');
  const identity = sshd.identity('ada');
  await writeFile(sshd.authorizedKeys, await readFile(join(sshd.laptop, 'ada.pub')));
  async function laptop(...words: string[]): Promise<string> {
    const { code, out, err } = await sshd.start(identity, ['env', '-C', fleet.repository, 'idunn', ...words]).ended;
    assert.equal(code, 0, err + out);
    t.diagnostic(out + err);
    return out;
  }
  return { minio, laptop, server: sshd.url, restore: ['offsite', 'restore', ...access] };
}

async function staysDown(fleet: Fleet, ...targets: string[]): Promise<void> {
  // The machine has booted since its daemon last read the bucket.
  const seenFile = join(fleet.work, 'state/.offsite-seen.json');
  await writeFile(seenFile, JSON.stringify({ ...JSON.parse(await readFile(seenFile, 'utf8')), bootId: 'earlier' }));
  await fleet.daemon();
  for (const target of targets) {
    const { away } = await until(
      () => statusOf(fleet, target),
      ({ health }) => health === 'down',
    );
    assert.match(away?.reason ?? '', /was restored on/);
    assert.doesNotMatch(await must(fleet, 'history', target, '--json'), /continuity/);
  }
  // Its servers are down by now, which is no fault of the app.
  const { health, incidents } = await statusOf(fleet);
  assert.deepEqual([health, incidents], ['down', []]);
  const shown = await must(fleet, 'status', 'shop');
  assert.match(shown, /away +shop was restored on/);
  // An incident of the fleet may stand above, because both machines have backed it up.
  const [ofApp] = /^shop .*/ms.exec(shown) ?? assert.fail(shown);
  assert.doesNotMatch(ofApp, /unhealthy|unreadable|\bstart|needs|could be lost/i);
  assert.notEqual((await fleet.idunn('up', 'shop')).code, 0);
}

test('the daemon’s machine is lost, and its app joins another fleet with its servers', { skip }, async (t) => {
  const [old, other] = [await makeFleet(t), await makeFleet(t)];
  const sql = (fleet: Fleet, text: string) => must(fleet, 'postgres', 'shell', 'shop', '--with-lease', '-c', text);
  const redis = (fleet: Fleet, ...words: string[]) =>
    must(fleet, 'exec', 'shop-redis', '--', 'redis-cli', '-p', `${portOf(old, 17)}`, ...words);
  await addShop(old, join(old.work, 'shop'), true);
  await old.daemon();
  await must(old, 'add', 'redis', '--to', 'shop', '--port', `${portOf(old, 17)}`);
  await must(old, 'add', 'postgres', '--to', 'shop', '--port', `${portOf(old, 18)}`);
  await must(old, 'up', 'shop', '--from', old.repository);
  assert.match(await must(old, 'status'), /could be lost: everything/);
  await sql(old, "CREATE TABLE orders AS SELECT 'first order' AS name");
  await redis(old, 'SET', 'job', 'queued');
  const [saved, savedAt] = [await visit(old, '/photo'), new Date().toISOString()];
  await must(old, 'env', 'set', 'shop', 'TOKEN=never-deployed', '--no-restart');
  const { restore, laptop, server, minio } = await backUp(t, old);
  assert.ok(((await statusOf(old)).possibleLoss?.since ?? '') > savedAt);
  await visit(old, '/late');
  await powerOff(old);

  // Its neighbour has the port of the lost PostgreSQL.
  await addPlain(other, 'blog', portOf(old, 18) - portOf(other, 0));
  await other.daemon();
  await must(other, 'up', 'blog');
  restore.push('--service', 'shop');
  // Its recipe is not where `init` writes one, so the clone names its service.
  execFileSync('git', ['-C', old.repository, 'config', 'idunn.service', 'shop']);
  assert.match((await other.idunn(...restore)).err, /nobody confirmed/);
  await laptop(...restore, '--on', server, '--fleet', other.directory, '--yes');
  assert.deepEqual([await visit(other), await redis(other, 'GET', 'job')], [saved, 'queued']);
  assert.match(await sql(other, 'TABLE orders'), /first order/);
  assert.equal((await statusOf(other, 'blog')).health, 'healthy');
  assert.equal(execFileSync('git', ['-C', old.repository, 'config', 'idunn.host']).toString().trim(), server);
  const newer = await visit(other, '/newer');
  await must(other, ...restore, '--yes');
  assert.equal(await visit(other), newer, 'a repeat restores nothing');

  await staysDown(old, 'shop', 'shop-postgres', 'shop-redis');
  await readFile(join(old.work, 'shop/uploads/late'));
  await must(old, 'remove', 'shop', '--confirm', 'shop', '--with-parts', '--delete-state', '--no-backup');
  assert.equal(existsSync(join(old.work, 'shop/uploads')), false);
  assert.equal(await visit(other), newer);
  await must(other, 'offsite', 'backup');
  const { possibleLoss } = await statusOf(other);
  await minio.stop();
  await must(other, 'backup', 'shop');
  assert.deepEqual([possibleLoss?.kind, (await statusOf(other)).possibleLoss], ['since', possibleLoss]);
});

test('after the whole fleet was restored, the old machine neither serves nor uploads', { skip }, async (t) => {
  const old = await makeFleet(t);
  const other = await makeFleet(t, old.id);
  await addShop(old, join(old.work, 'shop'));
  await old.daemon();
  await must(old, 'up', 'shop', '--from', old.repository);
  const saved = await visit(old, '/photo');
  await must(old, 'env', 'set', 'shop', 'TOKEN=never-deployed', '--no-restart');
  const { restore } = await backUp(t, old);
  await powerOff(old);
  const binding = await readFile(join(old.directory, 'bindings/shop.toml'), 'utf8');
  await writeFile(join(other.directory, 'bindings/shop.toml'), binding.replace(old.work, other.work));
  await must(other, ...restore, '--yes', '--no-setup');
  assert.equal(await visit(other), saved);
  await must(other, 'env', 'set', 'shop', 'TOKEN', '--previous');
  assert.match(await visit(other), /never-deployed/);
  await powerOff(other);

  await staysDown(old, 'shop');
  await must(old, 'backup', 'shop');
  assert.match((await old.idunn('offsite', 'backup')).err, /was restored on/);
  assert.deepEqual(JSON.parse(await must(old, 'offsite', 'list', '--json')).waiting, []);
  await must(old, 'remove', 'shop', '--confirm', 'shop');
  await readFile(join(old.work, 'shop/uploads/photo'));
});

test('an agent’s machine is lost, and its app comes to the daemon’s', { skip }, async (t) => {
  const raven = await makeFleetWithAgent(t);
  const { fleet, home } = raven;
  const root = join(fleet.work, 'shop');
  await addShop(fleet, root);
  await raven.place('shop');
  await raven.add();
  await raven.grant(['shop'], ['route', 'uploads', 'secrets', 'backups', 'offsite'], [root]);
  await raven.start();
  await must(fleet, 'up', 'shop', '--from', fleet.repository);
  const saved = await visit(fleet, '/photo');
  const { restore, laptop, server } = await backUp(t, fleet);
  await raven.stop('SIGKILL');
  await endFleet({ fleet: home, runtime: join(home, 'run'), graceMs: 0 });
  await rm(root, { recursive: true });
  assert.equal((await statusOf(fleet)).possibleLoss?.kind, 'since');

  restore.push('--service', 'shop', '--on', hostname(), '--yes');
  await laptop('--host', server, '--fleet', fleet.directory, ...restore);
  assert.equal(await visit(fleet), saved);
  const newer = await visit(fleet, '/newer');
  await must(fleet, ...restore);
  assert.equal(await visit(fleet), newer, 'a repeat restores nothing');
  assert.throws(() => execFileSync(NODE, [raven.folder, 'run'], { stdio: 'pipe' }), /removed/);
});
