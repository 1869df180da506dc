import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { regionMoves } from '@idunn/schemas';
import { copiedSince, declareEnded, isSafe, serviceIn, stageRegion } from '../../proofs/lib/region/stage.ts';
import { stored, Writers } from '../../proofs/lib/region/writers.ts';
import { ALBUM, ALBUM_BINDING, ALBUM_ROOT, albumSteps, albumVersions, bindAlbum, commitAlbum } from './lib/album.ts';
import { type Host, NO_REGION } from './lib/region.ts';
import { until } from './lib/until.ts';

const FILES = Number(process.env['IDUNN_MOVED_FILES'] ?? 300);
const PATIENCE_MS = 120_000 + 15 * FILES;
const NO_REGISTRY = !existsSync('/usr/bin/docker-registry') && 'docker-registry is not installed';
const UPLOADS = { directory: `${ALBUM_ROOT}/uploads`, user: 'album' };

const FILL = `import os
for n in range(${FILES}):
    os.makedirs(f"many/{n // 100}", exist_ok=True)
    open(f"many/{n // 100}/{n}", "w").write(str(n % 1000))`;
const REGISTRY = `version: 0.1
storage: { filesystem: { rootdirectory: /srv/registry } }
http: { addr: "127.0.0.1:5000" }`;

/** Names, kinds, links and bytes, as the service's user reads them. */
const treeOn = (host: Host): Promise<string> =>
  host.sh("{ find many -printf '%p %y %l\\n'; find many -type f -exec md5sum {} +; } | sort | md5sum", UPLOADS);

test('a service with files and migrations in a region', { skip: NO_REGION }, async (t) => {
  const stage = await stageRegion(t, { hosts: 2 });
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  const move = async (to: Host) => {
    const said = await to.sh(`idunn move album ${to.name} --json --timeout ${Math.ceil(PATIENCE_MS / 1_000)}`);
    const [moved] = regionMoves.parse(JSON.parse(said)).moves;
    assert.equal(moved?.outcome, 'moved', said);
    return moved;
  };
  const deploy = async (host: Host, version: number, opens?: number[]): Promise<void> => {
    await commitAlbum(host, version, opens);
    await host.sh('idunn up album');
  };
  await bindAlbum(web1, web2);
  await deploy(web1, 1, [1, 2]);

  await t.test('the next home knows that the data is newer than the build, and does not migrate it again', async () => {
    await deploy(web1, 2);
    await web1.sh('idunn rollback album');
    await move(web2);
    assert.deepEqual([await albumVersions(web2), await albumSteps(web2)], ['build 1, rows 2, files 2', ['start-1']]);
    await deploy(web2, 2);
    assert.equal(await albumVersions(web2), 'build 2, rows 2, files 2');
  });

  await t.test('a service that moved while it was down is migrated by its next deployment', async () => {
    await web2.sh('idunn down album');
    await web2.client().askRegion({ action: 'move', service: 'album', to: 'web1' });
    await stage.until('album has moved', ({ services: [one] }) => one?.home === 'web1' && one.settled);
    await deploy(web1, 3);
    assert.equal(await albumVersions(web1), 'build 3, rows 3, files 3');
  });

  await t.test('it comes from a package, whose registry then goes away', { skip: NO_REGISTRY }, async () => {
    await writeFile(web1.path('/srv/registry.yml'), REGISTRY);
    await web1.sh('systemd-run --unit album-registry docker-registry serve /srv/registry.yml');
    await until(
      () => web1.run(['curl', '-fs', 'http://127.0.0.1:5000/v2/']),
      ({ code }) => code === 0,
    );
    await web1.sh('idunn release push album 127.0.0.1:5000/album:stable');
    const builders = /\[trust\]: (.*)/.exec(await web1.sh('idunn key show authority'))?.[1];
    const input = `schema = "idunn.policy/v1"\n[trust]\n${builders}\n`;
    for (const host of stage.hosts)
      await host.sh('mkdir -p /etc/idunn/policies; cat > /etc/idunn/policies/album.toml', { input });
    const source = 'policy = "album"\nsource = { package = "127.0.0.1:5000/album", tag = "stable" }';
    const file = web1.path(ALBUM_BINDING);
    await writeFile(file, (await readFile(file, 'utf8')).replace(/^source.*/m, source));
    await web1.sh('idunn up album; systemctl stop album-registry');
  });

  await t.test(`${FILES} files move under writes, and no request fails`, async (step) => {
    await web1.sh('python3 -; mkdir many/empty; ln -s 0/0 many/link; echo é > "many/a b é"', {
      ...UPLOADS,
      input: FILL,
    });
    const tree = await treeOn(web1);
    await copiedSince(web1, 'album', Date.now(), PATIENCE_MS);
    const writers = new Writers(ALBUM, stage.hosts, 500);
    step.after(() => writers.stop());
    await writers.more(5);
    step.diagnostic(JSON.stringify((await move(web2))?.cut));
    await writers.more(5);
    await writers.stop();
    assert.equal(await treeOn(web2), tree);
    assert.deepEqual(writers.failures, []);
    assert.deepEqual((await stored(web2, ALBUM)).toSorted(), writers.written.map(({ id }) => id).toSorted());
  });

  await t.test('the next home judges the package by its policy', { skip: NO_REGISTRY }, async () => {
    const status = await web2.client().status('album');
    const build = status.ok ? status.value.targets[0]?.admitted?.build : '';
    assert.match(await web2.sh(`idunn release show ${build}`), /passes the policy album[^]*urn:idunn:fleet:/);
  });

  await t.test('they fail over with what was changed, renamed and deleted since', async () => {
    await web2.sh('echo more >> many/0/1; mv many/1 many/renamed; rm -r many/2', UPLOADS);
    const tree = await treeOn(web2);
    await copiedSince(web2, 'album', Date.now(), PATIENCE_MS);
    await web2.powerOff();
    await declareEnded(stage, web2);
    const isBack = (view: Parameters<typeof serviceIn>[0]): boolean =>
      serviceIn(view, 'album')?.home === 'web1' && isSafe(serviceIn(view, 'album'));
    await stage.until('album is back on web1', isBack, PATIENCE_MS);
    assert.deepEqual([await treeOn(web1), await albumVersions(web1)], [tree, 'build 3, rows 3, files 3']);
  });
});
