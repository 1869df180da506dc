import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { must, mustSee } from '@idunn/authority/testing';
import { digestBytes, unknown } from '@idunn/kernel';
import type { BlobBucket } from '@idunn/region';
import { auditInThread, releaseDirectory } from '@idunn/release';
import { createPackages, lacking, packagedIn } from '@idunn/replication/packages';
import { cleanBucket } from '@idunn/replication/testing';
import { bindingFor, LARGE, type PackageMachine, put } from '../../testing/package-machines.ts';
import { bindingOf, keysIn, options, refusalOf, region, releasesOf, SECRETS } from '../../testing/package-region.ts';

const { signal } = new AbortController();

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
  for (let answer = null; answer === null;) {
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
