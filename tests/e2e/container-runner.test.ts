import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, globSync } from 'node:fs';
import { appendFile, chmod, mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { ContainerEngine, tryContainers } from '@idunn/drivers/containers';
import { containerSteps, type StepRun } from './lib/container-steps.ts';
import { makeFleet } from './lib/fleet.ts';
import { NO_PODMAN, startPodman } from './lib/podman.ts';
import { until } from './lib/until.ts';

const RECIPE = 'deployment/idunn/recipe.toml';
const refusedBy = ({ outcome }: StepRun): string =>
  outcome.ok ? 'nothing' : `${outcome.refusal.code}: ${outcome.refusal.reason}`;

test('steps in containers', { skip: NO_PODMAN }, async (t) => {
  const podman = await startPodman(t);
  const list = async (...words: string[]): Promise<string[]> =>
    (await podman.podman('ps', '--quiet', ...words)).match(/\w+/g) ?? [];
  const containers = () => list('--all');
  // Before a build, the daemon also runs a container to probe the engine.
  const runningSteps = () => list('--filter=status=running', '--filter=label=idunn.step');
  const { work, image, run } = await containerSteps(t, podman);

  await t.test('the probe for AppArmor passes in a real container, and leaves none', async (its) => {
    const reported = {
      isRootless: false,
      hasSelinux: false,
      hasApparmor: true,
      isPodman: true,
      isPodmanWithCrun: true,
      remap: null,
    };
    its.mock.method(ContainerEngine.prototype, 'security', async () => ({ ok: true, value: reported }));
    assert.match(JSON.stringify(await tryContainers(podman.socket)), /"usable".*apparmor=unconfined"/);
    assert.deepEqual(await containers(), []);
  });

  await t.test('I6: the probe removes the one that a dead daemon left, and not that of another fleet', async () => {
    const leave = async (owner: string): Promise<string> =>
      (await podman.podman('create', `--label=idunn.probe=${owner}`, image, 'never-started')).slice(0, 12);
    await leave('/ours');
    const foreign = await leave('/theirs');
    assert.equal((await tryContainers(podman.socket, '/ours')).kind, 'usable');
    assert.deepEqual(await containers(), [foreign]);
    await podman.podman('rm', foreign);
  });

  await t.test('a step has what is admitted: its words, inputs, mounts, one place outside', async () => {
    const server = createServer((_, answer) => answer.end('from outside\n')).listen(0, '127.0.0.1');
    t.after(() => void server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    await chmod(work, 0o755);
    await mkdir(join(work, 'hidden/inner'), { recursive: true });
    for (const file of ['tool', 'secret', 'hidden/inner/key']) await writeFile(join(work, file), file);
    const script = `[ -s /opt/secret ] && secret=shown
      echo "$UID $PWD $(<$IDUNN_INPUTS/pinned) $(</opt/tool) [$secret]" /opt/hidden/* > made
      exec 3<>/dev/tcp/127.0.0.1/3128; printf 'GET http://127.0.0.1:${port}/ HTTP/1.0\\r\\n\\r\\n' >&3
      while read -r line; do last=$line; done <&3; echo "$last" >&2`;
    const done = await run(script, {
      mounts: [{ source: work, destination: '/opt' }],
      network: { name: 'one', hosts: [{ host: '127.0.0.1', port }], connections: 2, maxBytes: 10_000 },
    });
    assert.deepEqual(done.outcome.ok && done.outcome.value.contacted, [`127.0.0.1:${port}`], JSON.stringify(done));
    assert.match(done.said, /^from outside$/m);
    assert.equal(await readFile(join(done.tree, 'made'), 'utf8'), '65534 /idunn/tree pinned tool [] /opt/hidden/*\n');
  });

  await t.test('a failure says why, and leaves no container', async () => {
    const [failed, lacking, absent] = await Promise.all([
      run('printf "%s\\n" {1..20000}; printf end; exit 3'),
      run('', { allowedPrograms: { bash: '/bin/none' } }),
      run('', { image: `sha256:${'0'.repeat(64)}` }),
    ]);
    assert.match(refusedBy(failed), /^step-failed: .* exit status 3/);
    assert.ok(failed.said === `${Array.from({ length: 20_000 }, (_, index) => index + 1).join('\n')}\nend`);
    assert.match(refusedBy(lacking), /^step-not-started: .*\/bin\/none/);
    assert.match(refusedBy(absent), /^image-unavailable/);
    assert.deepEqual(await containers(), []);
  });

  await t.test('I6: the next daemon removes the container of a dead one; then a build names its image', async () => {
    const fleet = await makeFleet(t);
    const told = async (...words: string[]): Promise<string> => {
      const { code, out, err } = await fleet.idunn(...words);
      assert.equal(code, 0, out + err);
      return out + err;
    };
    const [secret, gate] = [join(fleet.work, 'token'), join(fleet.work, 'gate')];
    await writeFile(secret, 'a-value-to-hide', { mode: 0o600 });
    await mkdir(gate);
    await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${podman.socket}"\n`);
    await fleet.bind(
      (text) => `${text}\n[secret.token]\nfile = "${secret}"\n[runner.boxed]\nkind = "container"\nimage = "${image}"
allowed_programs = { bash = "/bin/bash" }\nenvironment = { TOKEN = { secret = "token" } }
mount = [{ source = "${gate}", destination = "/gate" }]\n`,
    );
    await fleet.edit(
      RECIPE,
      (text) => `${text}\n[runner.boxed]\nprograms = ["bash"]\nenvironment = ["TOKEN"]
[[step]]\nid = "wait"\nprofile = "boxed"\ncache = { inputs = ["build.mjs"], outputs = ["made"] }
argv = ["bash", "-c", "until [ -e /gate/open ]; do sleep 0.05; done; : > made"]
[[step]]\nid = "tell"\nprofile = "boxed"\nargv = ["bash", "-c", "echo token $TOKEN"]\n`,
    );
    const pid = await fleet.daemon();
    const first = fleet.idunn('up', 'ghostlight');
    const refused = first.then(({ out, err }) => Promise.reject(new Error(out + err)));
    const [left = ''] = await Promise.race([until(runningSteps, (ids) => ids.length === 1), refused]);
    process.kill(pid, 'SIGKILL');
    await until(
      () => existsSync(`/proc/${pid}`),
      (lives) => !lives,
    );
    assert.deepEqual(await runningSteps(), [left]);
    await fleet.daemon();
    await until(containers, (ids) => !ids.includes(left));
    await writeFile(join(gate, 'open'), '');
    await first;
    await fleet.idunn('up', 'ghostlight');
    await fleet.commit({ 'NOTES.md': 'A change' });
    const second = await told('up', 'ghostlight', '--json');
    assert.match(second, /reused made from the cache/);
    assert.match(second, /token \[secret token\]/);
    assert.deepEqual(await containers(), []);
    await told('verify', 'ghostlight');
    // Idunn's own helpers have releases there too, without a `server`.
    const [server = ''] = globSync(join(fleet.work, 'releases/*/server'));
    const envelope = join(dirname(server), 'provenance.json');
    const { payload } = JSON.parse(await readFile(envelope, 'utf8')) as { payload: string };
    assert.ok(Buffer.from(payload, 'base64').includes(`"name":"image of runner boxed","uri":"${image}"`));
  });
});
