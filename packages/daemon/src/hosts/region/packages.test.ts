import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFileSync, existsSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { must, mustSee } from '@idunn/authority/testing';
import { digestBytes, type Outcome, type Refusal, unknown } from '@idunn/kernel';
import type { BlobBucket } from '@idunn/region';
import { auditInThread, releaseDirectory } from '@idunn/release';
import { createPackages, lacking, packagedIn, readRegionKey } from '@idunn/replication/packages';
import { cleanBucket, NO_MINIO, startMinio } from '@idunn/replication/testing';
import {
  bindingFor,
  LARGE,
  type PackageMachine,
  PackageMachines,
  put,
  setToken,
} from '../../testing/package-machines.ts';

const options = { skip: NO_MINIO };
const minio = NO_MINIO ? null : await startMinio({ after });
const { signal } = new AbortController();
const SECRETS = { token: 'from-the-store', password: 'from-a-file', vaulted: 'from-a-command' };

const refusalOf = (outcome: Outcome<unknown>): Refusal => (outcome.ok ? assert.fail('not refused') : outcome.refusal);
const bindingOf = ({ fleet }: PackageMachine): string => join(fleet, 'bindings', 'shop.toml');
const releasesOf = ({ context }: PackageMachine) =>
  readdirSync(context.directories.releases).filter((name) => name !== 'plans');
const keysIn = async (bucket: BlobBucket, prefix: string) => mustSee(await bucket.list(prefix)).map(({ key }) => key);

/** web1 is the home of shop and has stored its package; web2 knows nothing of it. */
async function region(t: TestContext, more = '', before: (home: PackageMachine) => unknown = () => undefined) {
  const bucket = await (minio ?? assert.fail()).bucket(randomBytes(6).toString('hex'));
  const machines = new PackageMachines(t, bucket);
  const [web1, web2] = [await machines.addHome('web1', more), await machines.add('web2')];
  await before(web1);
  const sealed = await web1.seal();
  const { release, needs } = must(await web1.packages.store('shop', sealed));
  machines.claim(web1, 1, release);
  return { bucket, machines, web1, web2, sealed, release, needs };
}

const away = (bucket: BlobBucket): BlobBucket =>
  new Proxy(bucket, { get: () => async () => unknown('the bucket is away') });

test('another machine seals the same bytes under the plan that it would have made itself', options, async (t) => {
  const { web1, web2, sealed, release, needs } = await region(t);
  const { plan, release: local } = must(await web2.packages.local('shop', release));
  assert.equal(local.build, must(await web1.release.installed(sealed.release)).build);
  assert.ok(plan.launch);
  assert.equal(plan.state?.root, join(web2.fleet, 'data', 'shop'));
  assert.ok(existsSync(plan.state.root));
  const directory = releaseDirectory(web2.context.directories.releases, local.release);
  assert.deepEqual(readFileSync(join(directory, 'app/deep/with space/large')), LARGE);
  assert.equal(readlinkSync(join(directory, 'app/link')), 'main.sh');
  const keys = [web2.context.authority.record];
  const checks = await auditInThread({ directory, release: local.release, plan, keys, sealedAtMs: Date.now() }, signal);
  assert.deepEqual(
    checks.filter(({ verdict }) => verdict !== 'ok'),
    [],
  );
  assert.deepEqual(await web2.secrets(), SECRETS);

  assert.equal(readFileSync(bindingOf(web2), 'utf8'), bindingFor(web2.fleet));
  const here = await web2.seal();
  assert.deepEqual(here, { plan: local.plan, release: local.release }, 'a later up changes nothing');
  must(await web2.release.plan({ target: 'shop', retained: { plan, release: local.release } }, signal));
  assert.equal(must(await web2.packages.store('shop', here)).release, release);
  assert.deepEqual(lacking({ ...needs, interpreters: [...needs.interpreters, 'arch:vax', '/no/ruby'] }), [
    'arch:vax',
    '/no/ruby',
  ]);
});

test('a repeat needs no bucket, also in a new daemon, and a new package does', options, async (t) => {
  const { bucket, web1, web2, sealed, release } = await region(t);
  must(await web2.packages.install('shop', release));
  const [home, other] = [web1, web2].map(({ options }) => createPackages({ ...options, bucket: away(bucket) }));
  assert.ok(home !== undefined && other !== undefined);
  assert.equal(must(await home.store('shop', sealed)).release, release);
  assert.equal(must(await home.local('shop', release)).release.release, sealed.release);
  assert.equal(must(await other.routeOf('shop', release))?.listen.port, 8443);
  assert.deepEqual(must(await other.routeOf('shop', release))?.moveHold, { holdMs: 60_000, holdRequests: 8_192 });
  assert.equal((await other.storesOf('shop'))?.state?.stores[0]?.id, 'db');
  put(join(web2.fleet, 'bin', 'sh'), 'upgraded');
  assert.equal(must(await other.local('shop', release)).release.executableDigest, digestBytes('upgraded'));
  assert.equal(refusalOf(await home.store('shop', await web1.seal(2))).code, 'bucket-unreachable');
});

test('a member replaces the binding of a service that is no longer a provider', options, async (t) => {
  const provide = (home: PackageMachine) => put(bindingOf(home), `capabilities = ["db"]\n${bindingFor(home.fleet)}`);
  const { machines, web1, web2, release } = await region(t, '', provide);
  must(await web2.packages.install('shop', release));
  assert.match(readFileSync(bindingOf(web2), 'utf8'), /^capabilities/);

  put(bindingOf(web1), bindingFor(web1.fleet));
  const next = must(await web1.packages.store('shop', await web1.seal(2))).release;
  machines.claim(web1, 1, next);
  must(await web2.packages.routeOf('shop', next));
  await web2.packages.refresh();
  assert.equal(readFileSync(bindingOf(web2), 'utf8'), bindingFor(web2.fleet));
});

/** Dies after the `count`th call to anything that has an effect. */
function dying({ options }: PackageMachine, count: number) {
  let left = count;
  const step = <T>(answer: T): T => (--left === 0 ? assert.fail('died') : answer);
  const mortal = <T extends object>(port: T): T =>
    new Proxy(port, {
      get(target, name) {
        const member: unknown = Reflect.get(target, name);
        if (typeof member !== 'function') return member;
        const inner = (one: unknown) => (typeof one === 'function' ? async (of: unknown) => step(await one(of)) : one);
        return async (...words: unknown[]) => step(await member.apply(target, words.map(inner)));
      },
    });
  const { context, drivers, bucket } = options;
  const mover = async () => mortal(await drivers.mover());
  const own = { ...context, fleet: mortal(context.fleet), secrets: mortal(context.secrets) };
  return createPackages({
    ...options,
    context: own,
    records: mortal(options.records),
    bucket: mortal(bucket),
    drivers: { ...drivers, mover },
  });
}

test('a death after any step of storing or installing is mended by a repeat', options, async (t) => {
  const { machines, web1 } = await region(t);
  const died = (error: Error): null => (error.message === 'died' ? null : assert.fail(error));
  const sealed = await web1.seal(2);
  let stores = 1;
  while ((await dying(web1, stores).store('shop', sealed).catch(died)) === null) stores++;
  const { release } = must(await web1.packages.store('shop', sealed));
  let installs = 0;
  for (let answer = null; answer === null; ) {
    const machine = await machines.add(`fresh${++installs}`);
    answer = await dying(machine, installs).install('shop', release).catch(died);
    const local = must(await machine.packages.local('shop', release));
    must(await machine.release.installed(local.release.release));
    assert.deepEqual(await machine.secrets(), SECRETS);
    assert.equal(readFileSync(bindingOf(machine), 'utf8'), bindingFor(machine.fleet));
    assert.equal(releasesOf(machine).length, 1);
    assert.deepEqual(readdirSync(join(machine.context.directories.cache, 'arriving')), []);
  }
  assert.ok(stores > 5 && installs > 8, `${stores} and ${installs} steps`);
});

test('what is not the package, or of no member, is refused', options, async (t) => {
  const { bucket, machines, web1, web2, release } = await region(t);
  const replace = async (prefix: string, change: (bytes: Buffer) => Buffer): Promise<string> => {
    const [key = ''] = await keysIn(bucket, prefix);
    const { bytes, version } = mustSee(await bucket.get(key));
    await bucket.put(key, change(Buffer.from(bytes)), { version });
    const { code, reason } = refusalOf(await web2.packages.install('shop', release));
    await bucket.put(key, bytes, { version: mustSee(await bucket.get(key)).version });
    return `${code}: ${reason}`;
  };
  assert.match(await replace('packages/', (bytes) => bytes.subarray(1)), /^package-damaged: .* other bytes/);
  assert.match(await replace('secrets/', (bytes) => bytes.subarray(4)), /^region-key-unusable/);
  assert.match(await replace('builds/', (bytes) => bytes.subarray(0, 900)), /^package-damaged/);
  const flipped = (bytes: Buffer): Buffer => gzipSync(gunzipSync(bytes).fill(7, 5_000, 5_001));
  assert.match(await replace('builds/', flipped), /^package-damaged: .* a file differs/);
  assert.equal(existsSync(bindingOf(web2)), false);
  assert.equal(refusalOf(await web2.packages.install('shop', digestBytes('none'))).code, 'package-missing');

  machines.claim(web2, 2, release);
  const anew = await machines.add('web1');
  must(await anew.packages.install('shop', release));
  assert.deepEqual(
    await anew.secrets(),
    SECRETS,
    'the home vouches for what a machine signed before it was set up anew',
  );
  const stranger = must(await web1.packages.store('shop', await web1.seal(2))).release;
  assert.match(refusalOf(await web2.packages.install('shop', stranger)).reason, /No member of the region signed/);
});

test('a machine says what it lacks, and what is in the way', options, async (t) => {
  const { web2, release } = await region(t);
  const why = async (): Promise<string> => refusalOf(await web2.packages.install('shop', release)).reason;
  t.mock.property(process, 'arch', 'mips');
  assert.match(await why(), /this machine is mips/);
  t.mock.reset();
  rmSync(join(web2.fleet, 'bin', 'sh'));
  assert.equal(await why(), `shop needs ${web2.fleet}/bin/sh, which this machine lacks.`);
  put(join(web2.fleet, 'bin', 'sh'), 'installed', 0o755);
  const own = bindingFor(web2.fleet).replace('[region]', '');
  put(bindingOf(web2), own);
  assert.match(await why(), /binds shop without \[region\]/);
  assert.equal(readFileSync(bindingOf(web2), 'utf8'), own);
  rmSync(bindingOf(web2));
  put(join(web2.fleet, 'bindings', 'wiki.toml'), own.replace('"shop"', '"wiki"').replace('data/shop', 'data/wiki'));
  assert.match(await why(), /8443 is bound twice/);
});

test('a binding follows its packages, unless a person has edited it', options, async (t) => {
  const { web1, web2, release } = await region(t);
  must(await web2.packages.install('shop', release));
  const deploy = async (line: string): Promise<void> => {
    appendFileSync(bindingOf(web1), line);
    must(await web2.packages.install('shop', must(await web1.packages.store('shop', await web1.seal())).release));
  };
  await deploy('warm_copies = 2\n');
  assert.match(readFileSync(bindingOf(web2), 'utf8'), /warm_copies = 2/);
  must(await web2.packages.install('shop', release));
  assert.doesNotMatch(readFileSync(bindingOf(web2), 'utf8'), /warm_copies = 2/);
  await deploy('');
  appendFileSync(bindingOf(web2), '# mine\n');
  await deploy('group = "shops"\n');
  assert.match(readFileSync(bindingOf(web2), 'utf8'), /warm_copies = 2\n# mine\n$/);
  assert.equal((await web2.packages.storesOf('shop'))?.region.group, 'shops');
  await web2.packages.refresh();
  assert.deepEqual(
    web2.packages.troubles().map(({ code }) => code),
    ['binding-differs'],
  );
  rmSync(bindingOf(web2));
  await web2.packages.refresh();
  assert.deepEqual(web2.packages.troubles(), []);
  assert.match(readFileSync(bindingOf(web2), 'utf8'), /group = "shops"/);
});

test('the newest values of secrets go with the service, there and back', options, async (t) => {
  const { bucket, machines, web1, web2, release } = await region(t);
  put(join(web2.fleet, 'password'), 'stale');
  await setToken(web1.context, 'second');
  await web1.packages.refresh();
  assert.doesNotMatch(
    Buffer.from(String(mustSee(await bucket.get('secrets/shop')).bytes), 'base64').toString(),
    /token/,
  );
  machines.claim(web2, 2, release);
  must(await web2.packages.install('shop', release));
  assert.deepEqual(await web2.secrets(), { ...SECRETS, token: 'second' });

  await setToken(web2.context, 'third');
  put(join(web2.fleet, 'password'), 'changed on web2');
  must(await web2.packages.install('shop', release));
  const newest = { ...SECRETS, token: 'third', password: 'changed on web2' };
  assert.deepEqual(await web2.secrets(), newest);
  await web2.packages.handOver('shop');

  // The first home has not heard of the move yet.
  const late = createPackages({
    ...web1.options,
    claims: () => machines.claims.map((one) => ({ ...one, stamp: 1, home: { member: 'web1', run: 'run' } })),
  });
  await setToken(web1.context, 'late');
  await late.refresh();
  machines.claim(web1, 3, release);
  must(await web1.packages.install('shop', release));
  assert.deepEqual(await web1.secrets(), newest);
});

test('a standby takes over with a secret that was set just before the move', options, async (t) => {
  const { machines, web1, web2, release } = await region(t);
  must(await web2.packages.install('shop', release));
  await setToken(web1.context, 'second');
  await web1.packages.handOver('shop');
  machines.claim(web2, 2, release);
  await web2.packages.takeOver('shop');
  assert.deepEqual(await web2.secrets(), { ...SECRETS, token: 'second' });
});

test('while the bucket hangs, a standby takes over with the last secrets that it saw', options, async (t) => {
  const { bucket, machines, web1, web2, release } = await region(t);
  must(await web2.packages.install('shop', release));
  await setToken(web1.context, 'second');
  for (const { packages } of [web1, web2]) await packages.refresh();
  machines.claim(web2, 2, release);
  const hanging = new Proxy(bucket, { get: () => () => new Promise(() => undefined) });
  await createPackages({ ...web2.options, bucket: hanging }).takeOver('shop');
  assert.deepEqual(await web2.secrets(), { ...SECRETS, token: 'second' });
});

test('a stored secret that no binding names travels, and its copy goes when it is removed', options, async (t) => {
  const { web1, web2, release } = await region(t);
  const by = { actor: 'operator', tenant: 'local' };
  must(await web2.packages.install('shop', release));
  must(await web2.context.secrets.set('shop', [{ name: 'own', bytes: Buffer.from('of web2') }], by));
  must(await web1.context.secrets.set('shop', [{ name: 'early', bytes: Buffer.from('of web1') }], by));
  for (const { packages } of [web1, web2]) await packages.refresh();
  assert.equal(String(must(await web2.context.secrets.read('shop', 'early'))), 'of web1');
  must(await web1.context.secrets.remove('shop', 'early', by));
  for (const { packages } of [web1, web2]) await packages.refresh();
  assert.deepEqual((await web2.context.secrets.list('shop')).map(({ name }) => name).toSorted(), ['own', 'token']);
});

test('a removed secret does not return from a machine whose binding still names it', options, async (t) => {
  const { machines, web1, web2, release } = await region(t);
  const namesOn = async ({ context }: PackageMachine) => (await context.secrets.list('shop')).map(({ name }) => name);
  must(await web2.packages.install('shop', release));
  must(await web1.context.secrets.remove('shop', 'token', { actor: 'operator', tenant: 'local' }));
  await web1.packages.handOver('shop');
  machines.claim(web2, 2, release);
  await web2.packages.takeOver('shop');
  for (const { packages } of [web2, web1]) await packages.refresh();
  assert.deepEqual([await namesOn(web1), await namesOn(web2)], [[], []]);
  await setToken(web2.context, 'set again');
  for (const { packages } of [web2, web1]) await packages.refresh();
  assert.deepEqual([await namesOn(web1), await namesOn(web2)], [['token'], ['token']]);
});

for (const floor of [1, 2]) {
  test(`at floor ${floor}, the first home drops a secret that the next one removed`, options, async (t) => {
    const { machines, web1, web2, release } = await region(t);
    const by = { actor: 'operator', tenant: 'local' };
    must(await web1.context.secrets.set('shop', [{ name: 'early', bytes: Buffer.from('of web1') }], by));
    await web1.packages.handOver('shop');
    must(await web2.packages.install('shop', release));
    machines.claim(web2, 2, release);
    must(await web2.context.secrets.remove('shop', 'early', by));
    await web2.packages.refresh();
    await createPackages({ ...web1.options, floor: () => floor }).takeOver('shop');
    assert.deepEqual(
      (await web1.context.secrets.list('shop')).map(({ name }) => name),
      ['token'],
    );
  });
}

test('a removed service that comes up on another machine has the secrets that were set there', options, async (t) => {
  const { machines, web1, release } = await region(t);
  machines.claim(web1, 1, release, 'removed');
  const web3 = await machines.addHome('web3');
  await setToken(web3.context, 'new life');
  put(join(web3.fleet, 'password'), 'of web3');
  machines.claim(web3, 2, must(await web3.packages.store('shop', await web3.seal(2))).release);
  await web3.packages.refresh();
  assert.deepEqual(await web3.secrets(), { ...SECRETS, token: 'new life', password: 'of web3' });
});

function makePair(certificate: string, key: string, days: number): string {
  const words = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=shop.example.org'];
  execFileSync('openssl', ['req', '-x509', ...words, '-keyout', key, '-out', certificate, '-days', `${days}`], {
    stdio: 'ignore',
  });
  return readFileSync(certificate, 'utf8') + readFileSync(key, 'utf8');
}

test('certificates from files reach a member that has no build, and their renewals too', options, async (t) => {
  const renew = ({ fleet }: PackageMachine): string => makePair(join(fleet, 'chain.pem'), join(fleet, 'key.pem'), 90);
  const { web1, web2, release } = await region(
    t,
    '[route.tls]\ncertificate = "FLEET/chain.pem"\nkey = "FLEET/key.pem"',
    renew,
  );
  const [pair] = must(await web2.packages.routeOf('shop', release))?.tls?.certificates ?? [];
  assert.ok(readFileSync(pair?.key ?? '', 'utf8').endsWith(readFileSync(join(web1.fleet, 'key.pem'), 'utf8')));
  assert.deepEqual(releasesOf(web2), []);
  const renewed = renew(web1);
  await web1.packages.refresh();
  await web2.packages.refresh();
  assert.equal(readFileSync(pair?.certificate ?? '', 'utf8'), renewed);
  const own = renew(web2);
  await web2.packages.refresh();
  assert.equal(readFileSync(pair?.certificate ?? '', 'utf8'), own);
  assert.equal(
    must(await web1.packages.routeOf('shop', release))?.tls?.certificates[0]?.key,
    join(web1.fleet, 'key.pem'),
  );
});

test('a certificate by ACME reaches every member, and replaces none that lasts longer', options, async (t) => {
  const { web1, web2 } = await region(t, '[route.tls]\nacme = true');
  const issue = async ({ fleet, options }: PackageMachine, days: number): Promise<string> => {
    const pem = makePair(join(fleet, 'chain.pem'), join(fleet, 'key.pem'), days);
    assert.ok(await options.drivers.acme.take('shop.example.org', pem));
    for (const { packages } of [web1, web2]) await packages.refresh();
    return pem;
  };
  assert.equal(await issue(web1, 30), await web2.options.drivers.acme.text('shop.example.org'));
  const longer = await issue(web2, 90);
  await issue(web1, 60);
  assert.equal(await web2.options.drivers.acme.text('shop.example.org'), longer);
});

test('a new key reaches every member, one that lost its key too, and none that left', options, async (t) => {
  const { machines, web1, web2, release } = await region(t);
  const gone = await machines.add('gone');
  machines.members = machines.members.map((one) => (one.name === 'gone' ? { ...one, wanted: 'left' } : one));
  rmSync(join(web2.context.directories.state, 'keys', 'region'));
  assert.equal(refusalOf(await web2.packages.install('shop', release)).code, 'region-key-unusable');
  assert.deepEqual(must(await web2.packages.rekey()).members, ['web1', 'web2']);
  for (const { packages } of [web1, web2, gone]) await packages.refresh();
  const [one, two, old] = await Promise.all(
    [web1, web2, gone].map(async ({ context }) => must(await readRegionKey(context.directories.state))),
  );
  assert.deepEqual([one, old], [two, machines.key]);
  assert.notEqual(one, old);
  must(await web2.packages.install('shop', release));
  assert.deepEqual(await web2.secrets(), SECRETS);
  assert.deepEqual(
    gone.packages.troubles().map(({ code }) => code),
    ['region-key-unusable'],
  );
});

test('a member that missed the key of a forgotten member is told how to get it', options, async (t) => {
  const { machines, web1, web2, release } = await region(t);
  must(await (await machines.add('gone')).packages.rekey());
  await web1.packages.refresh();
  machines.members = machines.members.filter(({ name }) => name !== 'gone');
  await web2.packages.refresh();
  assert.match(
    refusalOf(await web2.packages.install('shop', release)).remedy,
    /rekey on a member without this problem/,
  );
  must(await web1.packages.rekey());
  await web2.packages.refresh();
  must(await web2.packages.install('shop', release));
  assert.deepEqual(await web2.secrets(), SECRETS);
});

test('the routers are told of a new key once, when every member has had time to read it', options, async (t) => {
  const { web1 } = await region(t);
  const { context } = web1.options;
  let aheadMs = 0;
  const clock = { ...context.machine.clock, wallMs: () => Date.now() + aheadMs };
  const packages = createPackages({ ...web1.options, context: { ...context, machine: { ...context.machine, clock } } });
  const told: string[] = [];
  packages.onRekey((key) => told.push(key));
  await packages.start();
  await packages.stop();
  const { routersFromMs } = must(await packages.rekey());
  assert.equal(told.length, 0);
  aheadMs = routersFromMs - Date.now();
  await packages.refresh();
  await packages.refresh();
  assert.deepEqual(told, [must(await readRegionKey(context.directories.state))]);
});

test('packages stay while they are needed, and go after', options, async (t) => {
  const { bucket, machines, web1, web2, release: first } = await region(t);
  must(await web2.packages.install('shop', first));
  let last = first;
  for (const digit of [2, 3, 4]) {
    last = must(await web1.packages.store('shop', await web1.seal(digit))).release;
    must(await web2.packages.install('shop', last));
  }
  await web2.packages.refresh();
  assert.equal(releasesOf(web2).length, 3, 'the two newest, and that of the claim');
  machines.claim(web1, 1, last);
  for (const { packages } of [web1, web2]) await packages.refresh();
  assert.equal(releasesOf(web2).length, 2);
  for (const name of releasesOf(web2)) assert.ok(await packagedIn(web2.context).keeps(`sha256:${name}`));

  assert.equal((await keysIn(bucket, 'builds/')).length, 4);
  const { context } = web1.options;
  const clock = { ...context.machine.clock, wallMs: () => Date.now() + 8 * 86_400_000 };
  must(await cleanBucket({ ...web1.options, context: { ...context, machine: { ...context.machine, clock } } }, 'shop'));
  assert.deepEqual([(await keysIn(bucket, 'builds/')).length, (await keysIn(bucket, 'packages/')).length], [2, 4]);
  must(await (await machines.add('web3')).packages.install('shop', last));

  machines.claim(web1, 1, last, 'removed');
  for (const { options } of [web1, web2]) await createPackages(options).refresh();
  assert.deepEqual(
    [releasesOf(web2), await web2.context.secrets.list(), await keysIn(bucket, 'secrets/')],
    [[], [], []],
  );
  assert.deepEqual([existsSync(bindingOf(web1)), existsSync(bindingOf(web2))], [true, false]);
  assert.equal(await web2.packages.storesOf('shop'), null);
});
