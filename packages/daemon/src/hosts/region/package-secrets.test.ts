import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { must, mustSee } from '@idunn/authority/testing';
import { type Copy, FORMAT_4 } from '@idunn/region';
import { createPackages } from '@idunn/replication/packages';
import { type PackageMachine, put, setToken } from '../../testing/package-machines.ts';
import { options, region, releasesOf, SECRETS } from '../../testing/package-region.ts';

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

test('if a home dies around a pin, the next one gets the version of the copy that it takes', options, async (t) => {
  const { machines, web1, web2, release } = await region(t);
  const copyUntil = (untilMs: number): Copy => ({ stamp: 1, untilMs, positions: {} });
  const change = (changes: object): void => {
    machines.claims = machines.claims.map((claim) => ({ ...claim, ...changes }));
  };
  const send = (migratedBy: readonly string[]): Promise<void> => {
    const dataVersion = async () => ({ revision: 'old', migratedBy });
    return createPackages({ ...web1.options, records: { ...web1.options.records, dataVersion } }).refresh();
  };
  await send(['old']);
  change({ pinned: copyUntil(1_000) });
  await send(['canary', 'old']);

  const standby = createPackages({ ...web2.options, floor: () => FORMAT_4 });
  await standby.refresh();
  const taking = async (stamp: number, copy: Copy | null) => {
    machines.claim(web2, stamp, release);
    change({ source: { copy } });
    return (await standby.dataVersion('shop', release))?.migratedBy;
  };
  assert.deepEqual(await taking(2, copyUntil(1_000)), ['old']);
  assert.deepEqual(await taking(2, copyUntil(2_000)), ['canary', 'old']);
  assert.deepEqual(await taking(2, null), ['old']);
  assert.deepEqual(await taking(3, { ...copyUntil(3_000), stamp: 2 }), ['old']);

  // The next deployment replaces the pin before the home has removed it.
  machines.claim(web1, 1, release);
  change({ pinned: copyUntil(2_000) });
  await send(['canary', 'old']);
  await standby.refresh();
  assert.deepEqual(await taking(2, copyUntil(2_000)), ['canary', 'old']);
});
