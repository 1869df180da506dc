import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { regionJoined, regionMoves } from '@idunn/schemas';
import { enableHaproxy, HAPROXY_STEPS, NO_HAPROXY } from './lib/haproxy.ts';
import { CREDENTIALS, type Host, makeRegionFixture, NO_REGION } from './lib/region.ts';
import { ghostlightBinding, makeRepositories } from './lib/set-up.ts';
import { until } from './lib/until.ts';

const BINDING = '/etc/idunn/bindings/ghostlight.toml';
const EVENTS = 'http://127.0.0.1:8090/events';

const write = (id: string): string =>
  `curl -fsS -o /dev/null --json "{\\"id\\":\\"${id}\\",\\"text\\":\\"t\\"}" ${EVENTS}; echo ${id}`;

/** Writes through the host's HAProxy while `act` runs. One failed request rejects; every write must be kept. */
async function whileWriting<T>(host: Host, name: string, act: () => Promise<T>): Promise<T> {
  const loop = `n=0; until [ -e /run/${name} ] || [ $n = 450 ]; do n=$((n+1)); ${write(`${name}$n`)}; sleep 0.15; done`;
  const acting = act().finally(() => writeFileSync(host.path(`/run/${name}`), ''));
  const [result, ids] = await Promise.all([acting, host.sh(loop)]);
  const stored = await host.sh(`curl -fsS '${EVENTS}?limit=1000'`);
  assert.deepEqual(
    ids
      .trim()
      .split('\n')
      .filter((id) => !stored.includes(`"${id}"`)),
    [],
  );
  return result;
}

test('the page has the steps that are tried here', async () => {
  assert.ok((await readFile(new URL('../../docs/guides/proxies.md', import.meta.url), 'utf8')).includes(HAPROXY_STEPS));
});

test('Debian’s haproxy.service on two machines', { skip: NO_REGION || NO_HAPROXY }, async (t) => {
  const site = await makeRegionFixture(t, ['web1', 'web2']);
  const [web1, web2] = [site.host('web1'), site.host('web2')];
  await Promise.all([
    makeRepositories(web1.path('/srv/src')),
    ...site.hosts.map((host) => host.sh('idunn setup --yes')),
  ]);
  const commit = (await web1.sh('git -C /srv/src/ghostlight rev-parse HEAD')).trim();
  const binding = `${ghostlightBinding('/srv/src/ghostlight', commit)}driver = "haproxy"\nhold_ms = 20000\n`;
  await writeFile(web1.path(BINDING), binding);
  await web1.sh('mkdir /srv/ghostlight; idunn setup --yes');

  await t.test('it is refused with the remedy until HAProxy reads the directory', async () => {
    await web1.sh('systemctl start haproxy');
    const { code, out, err } = await web1.run(['idunn', 'up', 'ghostlight']);
    assert.notEqual(code, 0);
    assert.match(out + err, /EXTRAOPTS/);
  });

  await t.test('a restart of HAProxy needs no daemon', async () => {
    await Promise.all(site.hosts.map(enableHaproxy));
    await web1.sh('idunn up ghostlight');
    await web1.sh(
      `systemctl stop idunn-main; systemctl restart haproxy; ${write('alone')}; systemctl start idunn-main`,
    );
  });

  await t.test('it enters a region, and a drain fails no request', async () => {
    const init = `idunn region init ${site.minio.url} --name fra --json --address ${web1.address} < ${CREDENTIALS}`;
    const { code } = regionJoined.parse(JSON.parse(await web1.sh(init)));
    await web2.sh(`idunn region join --address ${web2.address}`, { input: code ?? '' });
    await appendFile(web1.path(BINDING), '[region]\n');
    await whileWriting(web1, 'enter', () => web1.sh('idunn up ghostlight'));
    await until(
      () => web2.client().region(),
      (region) => region.ok && region.value.services.some(({ copies }) => copies.some(({ state }) => state === 'warm')),
    );
    await until(
      () => web2.run(['sh', '-ec', write('far')]),
      ({ code: exit }) => exit === 0,
    );
    const drained = await whileWriting(web1, 'near', () =>
      whileWriting(web2, 'far', () => web2.sh('idunn drain web1 --json --timeout 60')),
    );
    const [move] = regionMoves.parse(JSON.parse(drained)).moves;
    assert.deepEqual([move?.outcome, move?.to, move?.cut?.failed], ['moved', 'web2', 0]);
    await web2.sh('idunn remove ghostlight --confirm ghostlight');
    await until(
      () => web2.sh('ls /etc/haproxy/idunn'),
      (files) => files === '',
    );
  });
});
