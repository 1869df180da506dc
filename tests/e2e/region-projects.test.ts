// The everyday life of a Compose project on two members, whose Dockers give an image different ids.
import assert from 'node:assert/strict';
import { appendFile, copyFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { test } from 'node:test';
import { GUESTBOOK, GUESTBOOK_COMPOSE, guestbookPage } from './lib/guestbook.ts';
import type { Host } from './lib/region.ts';
import { commitOn, containersOn, NO_PROJECT_REGION, stageProjectRegion } from './lib/region-projects.ts';
import { until } from './lib/until.ts';

const TRACKED = 'a line of the repository that nobody may read in the bucket';
const ADMIN = `  admin:
    image: busybox
    init: true
    env_file: admin.env
    expose: [9000]
    volumes: ["/opt/shared:/shared:ro"]
    command: [sh, -c, 'mkdir -p /tmp/www; echo "$$TOKEN $$MOOD" > /tmp/www/index.html; exec httpd -fp 9000 -h /tmp/www']
    environment: [MOOD]
`;
const FILES = {
  ...GUESTBOOK,
  'compose.yaml': GUESTBOOK_COMPOSE.replace('  sidecar:\n', () => `${ADMIN}  sidecar:\n`),
  '.gitignore': 'admin.env\n',
  'admin.env': 'TOKEN=untracked\n',
  'web/www/tracked.txt': TRACKED,
};

const curl = (path: string, options = ''): string => `curl -sSf -m 90 ${options} 'localhost:8080${path}'`;
const sign = (host: Host, name: string): Promise<string> => host.sh(curl(`/cgi-bin/entries?${name}`, '-X POST'));
const shown = async (host: Host): Promise<string> =>
  (await host.sh(`${curl('/')}; echo :; ${curl('/cgi-bin/entries')}`)).trim().replaceAll('\n', ' ');
const admin = async (host: Host): Promise<string> =>
  (await host.sh('curl -sSf -m 90 --cacert /root/trusted.pem https://localhost:8081')).trim();

async function refusalOf(host: Host, line: string): Promise<string> {
  const { code, out, err } = await host.run(['sh', '-c', line]);
  assert.notEqual(code, 0, out + err);
  return out + err;
}

test('a Compose project lives in a region', { skip: NO_PROJECT_REGION }, async (t) => {
  const stage = await stageProjectRegion(t, { dockers: ['debian', 'newest'] });
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  const directory = await commitOn(web1, 'guestbook', FILES);
  const binding = web1.path('/etc/idunn/bindings/guestbook.toml');
  const idunn = (words: string): Promise<string> => web1.sh(`idunn ${words} 2>&1`, { directory });
  const move = (to: Host): Promise<string> => idunn(`move guestbook ${to.name} --timeout 120`);
  const stored = async (): Promise<string[]> => [...(await stage.objects('builds/guestbook/')).keys()];
  const layers = async (): Promise<string[]> => (await stored()).filter((key) => key.includes('/images/'));

  await web1.sh('mkdir /opt/shared');
  await idunn('up guestbook --yes --allow-root --website web:80 --grant host-path:/opt/shared:ro');
  await idunn('domain add guestbook 127.0.0.1:8081 --to admin:9000');
  await web1.sh(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \\
    -keyout /etc/idunn/key.pem -out /etc/idunn/chain.pem 2> /dev/null`);
  for (const host of stage.hosts) await copyFile(web1.path('/etc/idunn/chain.pem'), host.path('/root/trusted.pem'));
  await appendFile(
    binding,
    `\n[compose.websites.admin.tls]\ncertificate = "/etc/idunn/chain.pem"\nkey = "/etc/idunn/key.pem"\n`,
  );
  await sign(web1, 'first');
  await stage.cutFromRegistry(web2, true);

  await t.test('a host path needs the operator’s word, and a member that has it', async () => {
    assert.match(await refusalOf(web1, 'idunn move guestbook web2'), /host-path:\/opt\/shared[^]*same_host_resources/);
    await appendFile(binding, '\n[region]\nsame_host_resources = true\n');
    await idunn('up guestbook');
    await stage.until('the lack is reported', ({ troubles }) => troubles.some(({ code }) => code === 'members-unfit'));
    assert.match(await refusalOf(web1, 'idunn move guestbook web2'), /web2 lacks Docker host path \/opt\/shared/);
    await web2.sh('mkdir /opt/shared');
    await stage.until('web2 keeps a copy', ({ services }) => services[0]?.copies.length === 1);
  });

  await t.test('it moves without a registry, with its websites, a certificate, its env file and its job', async () => {
    // A job needs no deployment, so no package has it.
    await idunn(`job add guestbook stamp --schedule @yearly --in sidecar 'echo job >> /entries/all'`);
    await move(web2);
    await sign(web1, 'second');
    await idunn('job run guestbook stamp');
    assert.equal(await shown(web2), 'one: first second job');
    assert.deepEqual([await admin(web1), await admin(web2)], ['untracked', 'untracked']);
    assert.deepEqual(await containersOn(web1, 'guestbook'), []);
    await until(
      () =>
        web1.sh('ls -A /srv/guestbook; ls /var/lib/idunn/main/state/projects/guestbook/copies 2> /dev/null || true'),
      (left) => !/snapshot|data|trial/.test(left),
    );
  });

  await t.test('the bucket has the tree, the commits and the images only encrypted', async () => {
    const objects = await stage.objects('builds/guestbook/');
    assert.ok((await layers()).length > 0 && [...objects.keys()].some((key) => key.includes('/commits/')));
    for (const [key, bytes] of objects) {
      assert.match(key, /\/encrypted\//);
      assert.ok(!bytes.includes(TRACKED) && !/^(?:PACK|\x28\xb5\x2f\xfd)/.test(bytes.toString('latin1')), key);
    }
  });

  await t.test('the new home deploys, and uploads no layer again', async () => {
    const [before, sidecar] = [await stage.objects('builds/guestbook/'), 'docker ps -q --filter name=sidecar'];
    const running = await web2.sh(sidecar);
    await commitOn(web1, 'guestbook', guestbookPage('two'));
    await idunn('up guestbook');
    assert.equal(await shown(web1), 'two: first second job');
    assert.equal(await web2.sh(sidecar), running, 'the unchanged container kept running');
    // An upload would change an object's nonce.
    const after = await stage.objects('builds/guestbook/');
    for (const [key, bytes] of before) assert.ok(after.get(key)?.equals(bytes), key);
  });

  await t.test('it takes a variable, a backup and a restore there', async () => {
    await idunn('env set guestbook MOOD=fine');
    assert.equal(await admin(web1), 'untracked fine');
    await idunn('backup guestbook');
    await sign(web1, 'undone');
    await idunn('restore guestbook --latest');
    assert.equal(await shown(web1), 'two: first second job');
  });

  await t.test('a rekey encrypts the package again, and deletes the old objects', async () => {
    const before = await layers();
    await idunn('region rekey');
    // Only the live package is uploaded again. A layer that only the first version has stays under the old key.
    const areReplaced = (keys: string[]): boolean =>
      keys.some((key) => !before.includes(key)) && new Set(keys.map((key) => basename(key))).size === keys.length;
    await until(layers, areReplaced, { againMs: 1_000, limitMs: 120_000 });
  });

  await t.test('it moves back, and rolls back to a release of the other machine', async () => {
    await idunn('job remove guestbook stamp');
    await move(web1);
    assert.doesNotMatch(await idunn('job list guestbook'), /stamp/);
    assert.doesNotMatch(await idunn('status'), /binding-differs/);
    assert.deepEqual([await shown(web2), await admin(web2)], ['two: first second job', 'untracked fine']);
    await idunn('rollback guestbook');
    assert.deepEqual([await shown(web2), await admin(web2)], ['two: first second job', 'untracked']);
  });

  await t.test('it moves while it is down, and a removal leaves no image on its home', async () => {
    await idunn('down guestbook');
    await move(web2);
    assert.deepEqual(await containersOn(web2, 'guestbook'), []);
    await idunn('up guestbook');
    assert.equal(await shown(web1), 'two: first second job');
    await idunn('remove guestbook --confirm guestbook --no-backup --delete-state');
    const images = () => web2.sh('docker ps --all --quiet; docker image ls --quiet "localhost/idunn-compose/*/*"');
    await until(images, (listed) => listed === '', { againMs: 500 });
  });
});
