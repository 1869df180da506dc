import assert from 'node:assert/strict';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { certificateAnswer, certificates } from '@idunn/schemas';
import { makeFleet } from './lib/fleet.ts';
import { addSite, certificateOf, orderIncidents, sitePorts, visit } from './lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';
import { until } from './lib/until.ts';

const [SHOP, WWW, BLOG] = ['shop.example.test', 'www.shop.example.test', 'blog.example.test'];

test('certificates by ACME, from the first up to the removal', { skip: NO_PEBBLE }, async (t) => {
  const fleet = await makeFleet(t);
  const pebble = await startPebble(t, sitePorts(fleet));
  const root = await pebble.root();
  const kept = join(fleet.work, 'state/acme/certificates');
  const settings = join(fleet.directory, 'fleet.toml');
  await addSite(fleet, 'shop', [SHOP], true);
  await addSite(fleet, 'blog', [BLOG], false);
  const daemon = await fleet.daemon();
  const succeeds = async (...words: readonly string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, `${out}${err}${JSON.stringify(await fleet.client.certificates())}`);
    return out;
  };

  await t.test('a fleet that names no authority refuses the deployment', async () => {
    const { code, outcome } = await fleet.up('shop');
    assert.deepEqual([code, outcome.refusal?.code], [3, 'acme-not-configured']);
    await appendFile(settings, pebble.fleetTable);
  });

  await t.test('the first up waits for its certificate: by HTTP-01, or beside it by TLS-ALPN-01', async () => {
    assert.match(
      await succeeds('up', 'shop'),
      /Waiting for a certificate for shop\S+ from https.*\n.* has a certificate/,
    );
    assert.equal((await visit(fleet, SHOP, root)).body, 'shop');
    assert.match(await succeeds('up', 'blog', '--json'), /"outcome":"admitted".*\n$/, 'it stays the last line');
    assert.equal((await visit(fleet, BLOG, root)).body, 'blog');
    const listed = certificates.parse(JSON.parse(await succeeds('certificate', 'list', '--json')));
    assert.deepEqual(
      listed.certificates.map(({ name, issued }) => [name, issued?.challenge]),
      [
        [BLOG, 'tls-alpn-01'],
        [SHOP, 'http-01'],
      ],
    );
    assert.equal(statSync(join(kept, SHOP, 'certificate.pem')).mode & 0o777, 0o600);
    assert.deepEqual(readdirSync(join(kept, SHOP)), ['certificate.pem']);
  });

  await t.test('a new name that points elsewhere is told, harms no other, and is ordered by the next up', async () => {
    await pebble.resolve(WWW, '127.0.0.2');
    const binding = join(fleet.directory, 'bindings/shop.toml');
    await writeFile(binding, (await readFile(binding, 'utf8')).replace(`"${SHOP}"`, `"${SHOP}", "${WWW}"`));
    const { code, err } = await fleet.idunn('up', 'shop');
    assert.equal(code, 1);
    assert.match(err, /shop is deployed, but www\.shop\S+ has no valid certificate/);
    assert.match(
      err.replace(/\s+/g, ' '),
      /where nothing accepts the connection \(http-01: .*127\.0\.0\.2.*tls-alpn-01/,
    );
    assert.equal((await visit(fleet, SHOP, root)).body, 'shop');
    const [status, doctor] = await Promise.all([fleet.idunn('status'), fleet.idunn('doctor')]);
    assert.match(status.out, /www\.shop\S+ has no certificate yet/);
    assert.match(doctor.out, /www\.shop\S+ has no certificate: /);
    const metrics = await fleet.client.metrics();
    assert.ok(metrics.ok && metrics.value.includes(`idunn_certificate_order_failures{name="${WWW}"} 1`));
    await pebble.resolve(WWW, null);
    const unresolved = await fleet.idunn('certificate', 'renew', WWW);
    assert.equal(unresolved.code, 1);
    assert.match(unresolved.err, /certificate-name-unproven: www\S+ has no usable DNS record/);
    await until(
      () => orderIncidents(fleet),
      (open) => open.length === 1,
    );
    await pebble.resolve(WWW, '127.0.0.1');
    await succeeds('up', 'shop');
    assert.equal((await visit(fleet, WWW, root)).body, 'shop');
    assert.equal(pebble.issued(), 3, 'the first name was not ordered again');
  });

  await t.test('renew replaces one certificate at once, and refuses a name that nobody asks for', async () => {
    const before = await visit(fleet, SHOP, root);
    const { issued } = certificateAnswer.parse(JSON.parse(await succeeds('certificate', 'renew', SHOP, '--json')));
    assert.notEqual(issued?.serial, before.serial);
    assert.equal((await visit(fleet, SHOP, root)).serial, issued?.serial);
    const unknown = await fleet.idunn('certificate', 'renew', 'other.example.test');
    assert.equal(unknown.code, 3);
    assert.match(unknown.err, /certificate-unknown/);
    const whole = await readFile(settings, 'utf8');
    await writeFile(settings, whole.replace('https://', 'htps://'));
    const mistyped = await fleet.client.renewCertificate(SHOP);
    await writeFile(settings, whole);
    assert.equal(!mistyped.ok && mistyped.refusal.code, 'invalid-value', 'the authority of before is not asked');
  });

  await t.test('neither a new daemon nor down and up order anything, and the incident has closed', async () => {
    process.kill(daemon, 'SIGKILL');
    assert.equal((await visit(fleet, BLOG, root)).body, 'blog');
    await fleet.daemon();
    await succeeds('down', 'blog');
    assert.equal(await certificateOf(fleet, BLOG), undefined);
    assert.equal((await visit(fleet, BLOG, root)).status, 503);
    await succeeds('up', 'blog');
    await until(
      () => orderIncidents(fleet),
      (open) => open.length === 0,
    );
    assert.equal((await certificateOf(fleet, SHOP))?.ordering, false);
    assert.equal(pebble.issued(), 4);
  });

  await t.test('remove deletes what no other target shares, fleet remove everything', async () => {
    await addSite(fleet, 'api', [SHOP], false, 'prefixes = ["/api"]');
    await succeeds('up', 'api');
    assert.deepEqual((await certificateOf(fleet, SHOP))?.targets, ['api', 'shop']);
    await succeeds('remove', 'shop', '--confirm', 'shop');
    assert.equal((await certificateOf(fleet, SHOP))?.valid, true);
    assert.deepEqual([readdirSync(kept).toSorted(), pebble.issued()], [[BLOG, SHOP], 4]);
    await succeeds('fleet', 'remove', '--confirm', fleet.id);
    assert.equal(existsSync(join(fleet.work, 'state')), false);
  });
});
