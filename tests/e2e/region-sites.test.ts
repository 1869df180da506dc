import assert from 'node:assert/strict';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import type { LifeList } from '@idunn/client';
import { revoke } from '../../proofs/lib/region/builds.ts';
import { COMMIT, serviceIn, stageRegion } from '../../proofs/lib/region/stage.ts';
import { type Host, NO_REGION } from './lib/region.ts';
import { bindDiary, type Diary, visit } from './lib/region-diary.ts';
import { until } from './lib/until.ts';

const REPOSITORY = { directory: '/opt/docs' };
const RECIPE = `schema = "idunn.recipe/v1"
target = "docs"
artifact = [{ id = "site", path = "public", kind = "directory" }]
static_release.artifact = "site"
`;
const CERTIFICATE = `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=docs.test \
  -addext subjectAltName=DNS:docs.test,DNS:www.docs.test -keyout /root/key.pem -out /root/certificate.pem`;
const bindingOf = (commit: string): string => `schema = "idunn.binding/v1"
target = "docs"
source = { origin = "/opt/docs", ref = "refs/heads/main", minimum_revision = "${commit}", recipe = "recipe.toml" }
workload.driver = "static-release"
[region]
warm_copies = 0
[route]
listen = { host = "0.0.0.0", port = 443 }
redirect = { host = "0.0.0.0", port = 80 }
names = ["docs.test", "www.docs.test"]
name_redirects = { "www.docs.test" = "docs.test" }
tls = { certificate = "/root/certificate.pem", key = "/root/key.pem" }
`;
const WORKER: Diary = { name: 'worker', port: 8_081, binding: 'region.failover_without_confirmation = true' };

const curl = (url = 'https://docs.test/', login = '-u guest:open-sesame'): string =>
  `curl -sm 20 --cacert /root/ca.pem --connect-to ::127.0.0.1: ${login} -w ' %{http_code}\\n' ${url}`;
const get = async (host: Host, ...request: Parameters<typeof curl>): Promise<string> =>
  (await host.run(['sh', '-c', curl(...request)])).out.trim();
const becomes = (host: Host, answer: RegExp): Promise<string> =>
  until(
    () => get(host),
    (seen) => answer.test(seen),
    { againMs: 200 },
  );
const commit = (host: Host, page: string): Promise<string> =>
  host.sh(`printf ${page} > public/index.html; ${COMMIT}; git rev-parse HEAD`, REPOSITORY);

test('a static site and a service without stores outlive their machine', { skip: NO_REGION }, async (t) => {
  const stage = await stageRegion(t, { hosts: 2 });
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  const everywhere = (): Promise<readonly string[]> => Promise.all(stage.hosts.map((host) => get(host)));
  await mkdir(web1.path('/opt/docs/public'), { recursive: true });
  await writeFile(web1.path('/opt/docs/recipe.toml'), RECIPE);
  await web1.sh(`git init -qb main; ${CERTIFICATE}`, REPOSITORY);
  await writeFile(web1.path('/etc/idunn/bindings/docs.toml'), bindingOf((await commit(web1, 'first')).trim()));
  const certificate = await readFile(web1.path('/root/certificate.pem'), 'utf8');
  for (const host of stage.hosts) await writeFile(host.path('/root/ca.pem'), certificate);
  await bindDiary(web1, WORKER);
  await web1.sh('idunn up worker');

  await t.test('a deployment and a rollback are on every machine when the command ends', async () => {
    assert.match(await web1.sh('idunn up docs'), /Every machine serves docs/);
    await becomes(web2, /^first 200$/);
    await commit(web1, 'second');
    assert.match(await web2.sh('idunn up docs'), /Every machine serves docs/);
    assert.deepEqual(await everywhere(), ['second 200', 'second 200']);
    assert.match(await web2.sh('idunn rollback docs'), /Every machine serves docs/);
    assert.deepEqual(await everywhere(), ['first 200', 'first 200']);
    assert.match(await web1.sh('idunn status'), /served by web1, web2/);
  });

  await t.test(
    'a member whose daemon is away is named, and serves neither an old release nor one that is down',
    async () => {
      await web2.sh('systemctl stop idunn-main');
      assert.match(await web1.sh('idunn up docs'), /Not on every machine yet. web2: /);
      assert.equal(await get(web2), 'second 200');
      await web1.sh('idunn rollback docs --json; idunn down docs');
      await becomes(web2, /\b503$/);
      await web2.sh('systemctl start idunn-main');
      await web1.sh('idunn up docs');
      await web1.sh('idunn password set docs', { input: 'open-sesame' });
      await stage.until('web2 has it', (view) => serviceIn(view, 'docs')?.site?.behind.length === 0);
      await until(
        () => get(web2, 'https://docs.test/', ''),
        (seen) => seen.endsWith('401'),
      );
      assert.match(await web1.sh('idunn up docs'), /Every machine serves docs/);
    },
  );

  await t.test('the death of its home costs no request, and the route’s features go on', async () => {
    await web1.sh('git bundle create /srv/docs.bundle main', REPOSITORY);
    await copyFile(web1.path('/srv/docs.bundle'), web2.path('/srv/docs.bundle'));
    const answers = web2.sh(`while [ ! -e /tmp/enough ]; do ${curl()}; done`);
    await web1.powerOff();
    await stage.until('web1 is silent', ({ machines }) => machines.some(({ state }) => state === 'silent'));
    await web2.sh('touch /tmp/enough');
    assert.deepEqual([...new Set((await answers).trim().split('\n'))], ['second 200']);
    assert.match(await get(web2, 'https://docs.test/', ''), /\b401$/);
    assert.match(await get(web2, 'https://www.docs.test/'), /\b30[18]$/);
    assert.match(await get(web2, 'http://docs.test/'), /\b30[18]$/);
    await get(web2, 'https://docs.test/logged');
    await until(
      () => web2.sh('idunn logs docs --access --machine web2'),
      (log) => log.includes('/logged'),
    );
    await web2.sh('idunn maintenance on docs');
    assert.match(await get(web2), /\b503$/);
    await web2.sh('idunn maintenance off docs');
    assert.equal(await get(web2), 'second 200');
  });

  await t.test('without an end proof, the site is deployed again, and the service fails over', async () => {
    await mkdir(web2.path('/opt/docs'), { recursive: true });
    await web2.sh(`git clone -q /srv/docs.bundle -b main .`, REPOSITORY);
    await commit(web2, 'third');
    assert.match(await web2.sh('idunn up docs'), /Not on every machine yet. web1: /);
    assert.equal(await get(web2), 'third 200');
    const view = await stage.until('worker is on web2', (now) => serviceIn(now, 'worker')?.state === 'serving');
    assert.deepEqual([serviceIn(view, 'worker')?.came?.how, view.machines[0]?.end], ['fenced', null]);
    assert.equal(await visit(web2, WORKER), 'hello: start web2 200');
  });

  await t.test('the old home comes back, and serves only the new release', async () => {
    await web1.reboot('power-cut');
    assert.equal(await becomes(web1, / 200$/), 'third 200');
    await stage.until('both serve it', (view) => serviceIn(view, 'docs')?.site?.servedBy.length === 2);
    assert.equal(await visit(web1, WORKER), 'hello: start web2 200');
  });

  await t.test('a revoked build gets no further request, although its home is dead', async () => {
    const { builds } = JSON.parse(await web1.sh('idunn release list --json')) as LifeList;
    const live = builds.find(({ uses }) => uses.some(({ role, target }) => role === 'serves' && target === 'docs'));
    await web2.powerOff();
    assert.equal(await get(web1), 'third 200');
    await revoke(web1, live?.build ?? assert.fail(), '--stop');
    assert.match(await get(web1), /\b50[23]$/);
  });
});
