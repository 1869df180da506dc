// `idunn move` of a Compose project between two machines with an engine each, under writes that go to the old address.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFile, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE } from './lib/guestbook.ts';
import { ADDRESSES, addSecondMachine } from './lib/second-docker.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();
const DATA_MB = Number(process.env['IDUNN_MOVED_MB'] ?? 20);

const COMPOSE = GUESTBOOK_COMPOSE.replace('command: sleep 1d', 'command: httpd -f -h /entries\n    ports: ["9090:80"]');

/** Writes one entry after another through one address, and notes what became of each. */
function startWriter(url: string, prefix: string) {
  const [acknowledged, failures, over]: [string[], string[], AbortController] = [[], [], new AbortController()];
  let longestMs = 0;
  const writing = (async () => {
    for (let id = 0; !over.signal.aborted; id++, await pause(50)) {
      const [entry, beganMs] = [`${prefix}-${id}`, performance.now()];
      const status = await fetch(`${url}/cgi-bin/entries?${entry}`, { method: 'POST' }).then(
        (response) => response.text().then(() => response.status),
        (error: Error) => String(error.cause),
      );
      longestMs = Math.max(longestMs, performance.now() - beganMs);
      if (status === 200) acknowledged.push(entry);
      else failures.push(`${entry}: ${status}`);
    }
  })();
  return async function stop() {
    const count = acknowledged.length;
    await until(() => acknowledged.length > count || failures.length > 0, Boolean);
    over.abort();
    await writing;
    return { acknowledged, failures, longestMs: Math.round(longestMs) };
  };
}

test('a project moves without a failed request or a lost write', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  const data = join(fleet.directory, 'data');
  const raven = await addSecondMachine(t, fleet, data);
  let daemonPid = await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', { ...GUESTBOOK, 'compose.yaml': COMPOSE });
  await project.must('up', 'guestbook', '--yes', '--allow-root', '--website', 'web:80', '--plain-ports');
  const binding = join(fleet.directory, 'bindings/guestbook.toml');
  await writeFile(
    binding,
    (await readFile(binding, 'utf8')).replace(/^(listen = .*)127\.0\.0\.1/m, (_, start) => `${start}0.0.0.0`),
  );
  await project.must('up', 'guestbook');
  const root = await project.stateRoot();
  assert.equal(dirname(root), data);
  const roots = { local: root, raven: join(raven.disk, basename(root)) };
  const volume = (machine: keyof typeof roots, name: string) => join(roots[machine], 'data/volumes/entries', name);
  for (let megabytes = 0; megabytes < DATA_MB; megabytes += 10)
    await appendFile(volume('local', 'large'), randomBytes(1e7));
  const port = new URL(await project.url()).port;
  const urlOf = (machine: keyof typeof roots): string => `http://${ADDRESSES[machine]}:${port}`;

  async function underWrites<T>(name: string, at: keyof typeof roots, home: keyof typeof roots, act: () => Promise<T>) {
    const stop = startWriter(urlOf(at), name);
    const result = await act().catch((error: unknown) => stop().then(() => Promise.reject(error)));
    const { acknowledged, failures, longestMs } = await stop();
    t.diagnostic(`${name}: ${acknowledged.length} writes, of which the slowest took ${longestMs} ms`);
    const kept = (await readFile(volume(home, 'all'), 'utf8')).split('\n');
    assert.deepEqual(
      { failures, lost: acknowledged.filter((entry) => !kept.includes(entry)) },
      { failures: [], lost: [] },
    );
    return result;
  }
  const reaches = (step: string) =>
    until(
      () => fleet.client.latestMove('guestbook'),
      (move) => move.ok && (move.value.refusal !== null || move.value.steps.some((one) => one.startsWith(step))),
      { againMs: 50, limitMs: 60_000 },
    );
  assert.ok(await raven.allow(await project.idunn('move', 'guestbook', 'raven', '--yes')));

  // A new machine that the old one cannot reach is named before anything stops.
  const unreached = await project.idunn('move', 'guestbook', 'raven', '--forward-to', '10.199.0.9', '--yes');
  assert.match(unreached.err, /cannot reach raven \(10\.199\.0\.9:\d+: [^]*--no-forward/);
  assert.doesNotMatch(unreached.out, /Stopping/);

  await t.test('the data goes ahead, and the old machine forwards without its daemon', async () => {
    const output = await underWrites('there', 'local', 'raven', () =>
      project.must('move', 'guestbook', 'raven', '--yes'),
    );
    assert.match(output, /while it serves[^]*forwards its requests to raven until \d{4}-/);
    assert.ok((await readFile(volume('raven', 'large'))).equals(await readFile(volume('local', 'large'))));
    assert.doesNotMatch(await project.must('backup', 'guestbook', '--list'), /deployment|manual/);
    assert.equal((await readdir(roots.local)).includes('.idunn-sending'), false);
    assert.deepEqual(await readdir(join(roots.raven, '.idunn-fetched')), []);
    assert.match(await project.must('status', 'guestbook'), /forwards its requests to raven until[^]*Send its clients/);

    process.kill(daemonPid, 'SIGKILL');
    await underWrites('alone', 'local', 'raven', async () => undefined);
    assert.match(await (await fetch('http://127.0.0.1:9090/all')).text(), /alone-0/);
    daemonPid = await fleet.daemon();
  });

  await t.test('it moves back although the daemon dies, and the forwarding can be ended early', async () => {
    await underWrites('back', 'local', 'local', async () => {
      await project.idunn('move', 'guestbook', 'local', '--yes', '--detach');
      await reaches('Taking a snapshot');
      process.kill(daemonPid, 'SIGKILL');
      await fleet.daemon();
      await project.must('move', 'guestbook', 'local');
    });
    await underWrites('reverse', 'raven', 'local', async () => undefined);
    assert.match(await project.must('move', 'guestbook', '--stop-forwarding'), /raven no longer forwards/);
    await assert.rejects(fetch(urlOf('raven')));
    assert.match(await (await fetch('http://127.0.0.1:9090/all')).text(), /reverse-0/);
    assert.doesNotMatch(await project.must('status', 'guestbook'), /forwards/);
  });

  await t.test('a move that fails gives the held requests to the old project', async () => {
    const { code, out, err } = await underWrites('failed', 'local', 'local', async () => {
      const begun = await project.idunn('move', 'guestbook', 'raven', '--yes', '--detach', '--json');
      // The new machine cannot finish its copy after the stop, because a directory is in the way of its last file.
      const series = Date.parse(JSON.parse(begun.out).since);
      await mkdir(join(roots.raven, `.idunn-fetched/moved-${series}/.idunn-backup.json`), { recursive: true });
      await reaches('Sending the data');
      await assert.rejects(fetch(urlOf('raven')), 'the new machine listens before the project has arrived');
      return project.idunn('move', 'guestbook', 'raven');
    });
    assert.equal(code, 5, out + err);
    assert.match(out, /Stopping guestbook[^]*Starting guestbook/);
    assert.deepEqual(await readdir(join(roots.raven, '.idunn-fetched')), []);
    await assert.rejects(fetch(urlOf('raven')));
  });

  await t.test('so does a project that cannot start on the new machine', async () => {
    const listen = `require('node:net').createServer().listen(9090, '127.0.0.1')`;
    let squatter = '';
    const { code, out, err } = await underWrites('unstarted', 'local', 'local', async () => {
      await project.idunn('move', 'guestbook', 'raven', '--yes', '--detach');
      await reaches('Sending the data');
      squatter = await raven.run('sh', '-c', '"$0" -e "$1" > /dev/null 2>&1 & echo $!', process.execPath, listen);
      return project.idunn('move', 'guestbook', 'raven');
    });
    process.kill(Number(squatter));
    assert.equal(code, 5, out + err);
    assert.match(out, /Starting guestbook on raven[^]*Restoring guestbook/);
  });

  await t.test('remove ends the forwarding', async () => {
    await project.must('move', 'guestbook', 'raven', '--yes');
    await project.must('remove', 'guestbook', '--confirm', 'guestbook', '--no-backup');
    await assert.rejects(fetch(urlOf('local')));
  });
});
