import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import type { RegionAnswer, RegionServiceAnswer } from '@idunn/client';
import { history, regionJoined, regionMoves, status } from '@idunn/schemas';
import { CREDENTIALS, type Host, makeRegionFixture, NO_REGION } from './lib/region.ts';
import { ghostlightBinding, makeRepositories } from './lib/set-up.ts';
import { until } from './lib/until.ts';

const FLEET_FILE = '/etc/idunn/fleet.toml';
/** An unmodified program, and one that embeds Idunn. */
const URLS = { almanac: 'http://127.0.0.1:8080/entries', ghostlight: 'http://127.0.0.1:8090/events' };

/** Writes to both services through the host's own router, and prints each id that was acknowledged. */
const write = (id: string): string =>
  Object.values(URLS)
    .map(
      (url) =>
        `curl -fsS -o /dev/null -H content-type:application/json -d "{\\"id\\":\\"${id}\\",\\"text\\":\\"t\\"}" ${url}`,
    )
    .join('\n')
    .concat(`\necho ${id}`);

async function assertHolds(host: Host, ids: readonly string[]): Promise<void> {
  for (const url of Object.values(URLS)) {
    const stored = await host.sh(`curl -fsS '${url}?limit=1000'`);
    assert.deepEqual(
      ids.filter((id) => !stored.includes(`"${id}"`)),
      [],
      `missing at ${url}`,
    );
  }
}

async function regionOf(host: Host): Promise<RegionAnswer | null> {
  const answer = await host.client().status();
  return answer.ok ? (status.parse(answer.value).region ?? null) : null;
}

const bothAre = (host: Host, holds: (service: RegionServiceAnswer) => boolean): Promise<unknown> =>
  until(
    () => regionOf(host),
    (region) => region?.services.filter(holds).length === 2,
  );

test('two machines and one bucket', { skip: NO_REGION }, async (t) => {
  const site = await makeRegionFixture(t, ['web1', 'web2']);
  const [web1, web2] = [site.host('web1'), site.host('web2')];
  await Promise.all([
    web1.sh('idunn setup --yes'),
    web2.sh('idunn setup --yes'),
    makeRepositories(web1.path('/srv/src')),
  ]);
  const plainFile = await readFile(web2.path(FLEET_FILE), 'utf8');
  const acknowledged: string[] = [];

  await t.test('init and join take effect in the daemons that run, and a mistake changes nothing', async () => {
    const init = `idunn region init ${site.minio.url} --name fra --json --address`;
    const before = await readFile(web1.path(FLEET_FILE), 'utf8');
    const wrong = await web1.run(['sh', '-c', `${init} ${web2.address} < ${CREDENTIALS}`]);
    assert.deepEqual([wrong.code, /region-address-unusable/.test(wrong.out)], [3, true]);
    assert.equal(await readFile(web1.path(FLEET_FILE), 'utf8'), before);
    const { code } = regionJoined.parse(JSON.parse(await web1.sh(`${init} ${web1.address} < ${CREDENTIALS}`)));
    assert.ok((await readFile(web1.path(FLEET_FILE), 'utf8')).startsWith(before));
    assert.equal((await web1.sh('idunn region code')).trim(), code);
    await web2.sh(`fold -w 60 | idunn region join --address ${web2.address}`, { input: code ?? '' });
    await until(
      () => regionOf(web1),
      (region) => region?.machines.filter(({ state }) => state === 'alive').length === 2,
    );
  });

  await t.test('a service with [region] is served by every machine', async () => {
    const commit = (await web1.sh('git -C /srv/src/ghostlight rev-parse HEAD')).trim();
    const binding = `${ghostlightBinding('/srv/src/ghostlight', commit)}hold_ms = 20000\n[region]\n`;
    await writeFile(web1.path('/etc/idunn/bindings/ghostlight.toml'), binding);
    await web1.sh(`mkdir /srv/ghostlight; cd /srv/src/almanac; idunn init --port 8080; git add -A
      git -c user.name=a -c user.email=a@b commit -qm recipe
      printf 'hold_ms = 20000\\n[region]\\n' >> /etc/idunn/bindings/almanac.toml
      idunn setup --yes`);
    await Promise.all(Object.keys(URLS).map((target) => web1.sh(`idunn up ${target}`)));
    await bothAre(web2, ({ copies }) => copies.some(({ state }) => state === 'warm'));
    acknowledged.push((await web2.sh(write('first'))).trim());
  });

  await t.test('a drain fails no request and loses no write', async () => {
    const writing = web1.sh(
      `n=0; until [ -e /run/enough ] || [ $n = 900 ]; do n=$((n+1))\n${write('w$n')}\nsleep 0.05; done`,
    );
    const drained = await web2.run(['idunn', 'drain', 'web1', '--json', '--timeout', '60']);
    await web1.sh('touch /run/enough');
    acknowledged.push(...(await writing).trim().split('\n'));
    const { moves } = regionMoves.parse(JSON.parse(drained.out));
    const ends = moves.map(({ outcome, to, cut, note }) => [outcome, to, cut?.failed, note]);
    assert.deepEqual(ends, [
      ['moved', 'web2', 0, null],
      ['moved', 'web2', 0, null],
    ]);
    await assertHolds(web2, acknowledged);
    assert.match(await web1.sh('idunn status'), /web1 +0 services.*draining[^]*almanac +web2 +serving/);
    await web1.sh('idunn drain web1 --end');
  });

  await t.test('the services of a dead machine wait for a person’s word, and then come back', async () => {
    await bothAre(web1, ({ copies }) => copies.some(({ state }) => state === 'warm'));
    await web2.powerOff();
    const piped = await web1.run(['idunn', 'region', 'ended', 'web2'], { input: 'web2 is off\n' });
    assert.equal(piped.code, 2, piped.err);
    await bothAre(web1, ({ home }) => home === 'web2');
    await web1.sh("script -qec 'idunn region ended web2' /dev/null", { input: 'web2 is off\n' });
    await bothAre(web1, ({ home, state }) => home === 'web1' && state === 'serving');
    acknowledged.push((await web1.sh(write('after'))).trim());
    await assertHolds(web1, acknowledged);
    assert.match(await web1.sh('idunn status'), /web2 +off[^]*may be lost: writes on web2/);
    const { entries } = history.parse(JSON.parse(await web1.sh('idunn history almanac --json -n 500')));
    for (const kind of ['region.released', 'region.taken', 'region.loss']) {
      assert.ok(
        entries.some((entry) => entry.kind === kind),
        kind,
      );
    }
    const metrics = await web1.client().metrics();
    assert.match(metrics.ok ? metrics.value : '', /^idunn_region_moves_total\{service="almanac",how="ended"\} 1$/m);
  });

  await t.test('it boots as a member without services, and can leave', async () => {
    await web2.reboot('power-cut');
    await until(
      () => regionOf(web2),
      (region) => region?.machines[1]?.kept.length === 2,
    );
    await until(
      () => web2.run(['sh', '-ec', write('back')]),
      ({ code }) => code === 0,
    );
    await assertHolds(web1, [...acknowledged, 'back']);
    assert.equal((await web2.run(['idunn', 'fleet', 'remove', '--confirm', 'main'])).code, 3);
    await web2.sh(
      'for name in almanac ghostlight; do idunn region dismiss $name --confirm $name; done; idunn region leave',
    );
    assert.equal(await readFile(web2.path(FLEET_FILE), 'utf8'), plainFile);
    assert.equal(await regionOf(web2), null);
    await until(
      () => regionOf(web1),
      (region) => region?.machines.length === 1,
    );
  });
});
