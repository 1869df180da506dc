// What fills the disk, and how it is freed, beside things in Docker that are not Idunn's.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { DiskItem, FleetDisks } from '@idunn/client';
import { AGENTS } from './lib/compose-agent.ts';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { GUESTBOOK, guestbookPage, shown, sign } from './lib/guestbook.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const MIB = 1_024 ** 2;
const LIMIT_BYTES = 20 * MIB;
/** Above the size from which a rehearsal's copy is kept. */
const UPLOAD_BYTES = 66 * MIB;

/** The first stage leaves `megabytes` in the cache that no image has. */
const dockerfile = (megabytes: number): string => `FROM busybox AS assets
RUN dd if=/dev/urandom of=/junk bs=1M count=${megabytes} && touch /built
FROM busybox
RUN head -c 16 /dev/urandom > /installed
COPY --from=assets /built /
COPY www /www
CMD ["httpd", "-f", "-h", "/www"]
`;

test('the disk of a project', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const agent = AGENTS.get(fleet.id);
  const settings = agent?.file ?? join(fleet.directory, 'fleet.toml');
  const onMachine = agent ? ['--machine', 'raven'] : [];
  const project = await addProject(fleet, 'guestbook', { ...GUESTBOOK, 'web/Dockerfile': dockerfile(8) });
  const measure = async (): Promise<(kind: DiskItem['kind']) => DiskItem | undefined> => {
    const { machines } = JSON.parse((await project.idunn('doctor', '--disk', '--json')).out) as FleetDisks;
    const items = machines.at(-1)?.disks.flatMap((disk) => disk.items ?? []) ?? [];
    return (kind) => items.find((item) => item.kind === kind && (kind === 'build-cache' || item.target !== null));
  };
  const cacheBytes = async (): Promise<number> => (await measure())('build-cache')?.bytes ?? 0;
  const installed = () => project.must('exec', 'guestbook', 'web', '--', 'md5sum', '/installed');

  const foreign = join(fleet.work, 'foreign');
  await mkdir(join(foreign, 'www'), { recursive: true });
  await writeFile(join(foreign, 'Dockerfile'), dockerfile(30).replace('-c 16', '-c 17'));
  await docker('build', '--tag', 'foreign', foreign);
  await docker('create', '--name', 'foreign', '--volume', 'foreign:/data', 'foreign');
  t.after(() => docker('rm', 'foreign'));
  await project.firstUp();
  await sign(project, 'first');
  const firstInstall = await installed();

  await t.test('after a deployment, the build cache is pruned to its limit', async () => {
    const before = (await measure())('build-cache');
    assert.ok(before && before.bytes > 38 * MIB && Number(before.limitBytes) >= 1_024 * MIB, JSON.stringify(before));
    await appendFile(settings, `\n[containers]\nbuild_cache_bytes = ${LIMIT_BYTES}\n`);
    await writeFile(join(await project.stateRoot(), 'data/volumes/entries/upload'), randomBytes(UPLOAD_BYTES));
    await project.commit(guestbookPage('two'));
    await project.must('up', 'guestbook');
    const left = await until(cacheBytes, (bytes) => bytes <= LIMIT_BYTES, { limitMs: 120_000, againMs: 2_000 });
    assert.ok(left >= 8 * MIB, `the newest build lost its cache: ${left}`);
  });

  await t.test('doctor shows what each kind uses, and what deleting it frees', async (step) => {
    const aside = join(await project.stateRoot(), '.idunn-replaced-earlier');
    await mkdir(aside);
    await writeFile(join(aside, 'rows'), randomBytes(MIB));
    const item = await measure();
    for (const kind of ['data', 'snapshot', 'rehearsals'] as const) {
      assert.equal(Math.round(Number(item(kind)?.bytes) / UPLOAD_BYTES), 1, kind);
    }
    assert.deepEqual([item('replaced')?.paths, item('replaced')?.ownBytes], [[aside], MIB]);
    const text = await project.must('doctor', '--disk');
    step.diagnostic(text);
    assert.match(text, /^Rehearsal copies +66\S* MiB +66\S* MiB\n {2}guestbook /m);
    assert.ok(text.includes(`${['idunn prune', ...onMachine].join(' ')} frees about`), text);
    assert.match((await project.idunn('doctor')).out, /disk use.* can be freed/);
  });

  await t.test('with false, prune leaves Docker’s cache, and deletes the rehearsal’s copy', async () => {
    const text = await readFile(settings, 'utf8');
    await writeFile(settings, text.replace(String(LIMIT_BYTES), 'false'));
    await project.must('status');
    assert.match(await project.must('prune', ...onMachine), /Freed /);
    const item = await measure();
    assert.equal(item('rehearsals'), undefined);
    assert.ok(item('build-cache')?.isPrunable === false && Number(item('build-cache')?.ownBytes) >= 8 * MIB);
    await writeFile(settings, text);
    await project.must('status');
  });

  await t.test('prune deletes the cache, and nothing else of Docker’s', async () => {
    const inDocker = () =>
      Promise.all([docker('images', '-aq'), docker('ps', '-aq'), docker('volume', 'ls', '--quiet')]).then((lists) =>
        lists.flatMap((list) => list.split('\n')).toSorted(),
      );
    await project.drained();
    const before = await inDocker();
    await project.must('prune', ...onMachine);
    assert.ok((await cacheBytes()) < MIB);
    assert.deepEqual(await inDocker(), before);
  });

  await t.test('the next deployment has its data, and reuses the layers of its image', async () => {
    await project.commit(guestbookPage('three'));
    await project.must('up', 'guestbook');
    assert.equal(await shown(project), 'three: first');
    assert.equal(await installed(), firstInstall);
  });
});
