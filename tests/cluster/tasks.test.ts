import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { begin } from '../e2e/lib/begin.ts';
import { eventually } from './lib/admin.ts';
import { enterCluster } from './lib/enter.ts';
import { clusterFleet } from './lib/fleet.ts';
import { pushImage } from './lib/images.ts';
import { isReady, type TestPod } from './lib/namespace.ts';
import { addSample } from './lib/sample.ts';
import { visit } from './lib/traffic.ts';

const skip = await enterCluster();

const job = (id: string, program: string): string =>
  `[[job]]\nid = "${id}"\nschedule = "0 0 29 2 *"\nargs = ['perl', '-e', '${program}']\n`;
const RECIPE = `[[process]]
id = "worker"
args = ["perl", "{artifact:app}/serve.pl", "9000"]
${job('sweep', 'print "ran $ENV{IDUNN_JOB}"')}${job('broken', 'exit 3')}`;

test('companions, jobs and commands run in a cluster', { skip }, async (t) => {
  const fleet = await clusterFleet(t);
  const { namespace } = fleet;
  const web = await addSample(fleet, { recipe: RECIPE });
  const daemon = await fleet.daemon();
  await web.deploy('one');
  const said = async (...words: string[]): Promise<string> => {
    const { out, err } = await fleet.idunn(...words);
    return out + err;
  };
  const podsOf = (process: string) => namespace.list<TestPod>(`pods?labelSelector=idunn/process=${process}`);
  const words = [fleet.command, '--fleet', fleet.directory, 'exec', 'web'];
  const exec = (...command: string[]) => begin(process.execPath, [...words, '--', ...command]);
  const endWorker = async () => visit(`http://${(await podsOf('worker')).find(isReady)?.status.podIP}:9000/exit`);

  await t.test('each run of a job is a Pod, of which only the exit and the log stay', async () => {
    for (const _ of [1, 2]) assert.match(await said('job', 'run', 'web', 'sweep'), /succeeded/);
    assert.match(await said('job', 'run', 'web', 'broken'), /exit 3/);
    assert.equal((await said('logs', 'web', '--process', 'sweep')).match(/ran sweep/g)?.length, 2);
    assert.deepEqual([(await namespace.pods()).length, (await namespace.list('secrets')).length], [2, 2]);
  });

  await t.test('a command has its input, both outputs, signals and its exit code', async () => {
    const [bytes, copy] = [randomBytes(1_000_000), exec('sh', '-c', 'cat; echo "$1" >&2; exit 7', 'sh', '$(a) b')];
    copy.child.stdin.end(bytes);
    const copied = await copy.ended;
    assert.deepEqual([copied.code, copied.err, copied.bytes.equals(bytes)], [7, '$(a) b\n', true]);
    assert.equal((await exec('no-such-program').ended).code, 127);
    const trapping = exec('sh', '-c', 'trap "exit 9" INT; echo ready; while :; do sleep 1; done');
    await trapping.says(/ready/);
    trapping.child.kill('SIGINT');
    assert.equal((await trapping.ended).code, 9);
  });

  await t.test('a shell has a terminal with the window’s size', async () => {
    const line = `stty rows 31 cols 97; ${[process.execPath, ...words].join(' ')}`;
    const shell = begin('script', ['-qefc', line, '/dev/null']);
    await shell.says(/\$ $/);
    const TIOCGWINSZ = 0x5413;
    shell.child.stdin.write(`perl -e 'ioctl STDIN, ${TIOCGWINSZ}, $s = ""; printf "%d %d", unpack "SS", $s'; exit 4\r`);
    const { code, out } = await shell.ended;
    assert.deepEqual([code, out.includes('31 97')], [4, true], out);
  });

  await t.test('K3: without the daemon a command ends with its children, and a companion is restarted', async () => {
    const child = (await exec('sh', '-c', 'sleep 1000 & echo $!; wait').says(/^\d+\n/)).trim();
    const url = `${await web.serves('one')}/file/proc/${child}/cmdline`;
    assert.match((await visit(url)).body, /sleep/);
    process.kill(daemon, 'SIGKILL');
    await eventually(
      () => visit(url),
      ({ status, body }) => status === 404 || body === '',
    );
    await endWorker();
    await eventually(
      () => podsOf('worker'),
      (pods) => JSON.stringify(pods).includes('"restartCount":1'),
    );
    await fleet.daemon();
    await eventually(
      () => said('logs', 'web', '--process', 'worker'),
      (log) => log.match(/one listens/g)?.length === 2,
    );
  });

  await t.test('a companion that exits fails its deployment, and the incumbent gets its own back', async () => {
    await fleet.edit(web.recipeFile, (text) => text.replace('serve.pl", "9000"', 'none.pl", "9000"'));
    assert.match(await said('up', 'web'), /worker exited with code 2[^]*none\.pl/);
    await eventually(
      () => podsOf('worker'),
      (pods) => pods.length === 1 && pods.every(isReady) && !JSON.stringify(pods).includes('none.pl'),
    );
  });

  await t.test('a companion’s exit can restart the target, which ends its commands', async () => {
    await fleet.edit(web.recipeFile, (text) => text.replace('none.pl', 'serve.pl'));
    await web.bind((text) => `${text}[process.worker]\non_exit = "restart-target"\n`);
    await web.deploy('two');
    const lasting = exec('sh', '-c', 'echo ready; sleep 1000');
    await lasting.says(/ready/);
    await endWorker();
    await lasting.says(/exec-ended/);
  });

  await t.test('a command runs in an image that finds no shell', async () => {
    const image = await pushImage('no-shell:1', { programs: ['/usr/bin/perl'], config: { Env: ['PATH=/usr/bin'] } });
    await fleet.edit(web.recipeFile, (text) => text.replace(/^image = .*/m, `image = "${image}"`));
    await web.deploy('three');
    const [perl, shell] = await Promise.all([
      exec('perl', '-e', 'print 42; exit 6').ended,
      exec('sh', '-c', ':').ended,
    ]);
    assert.deepEqual([perl.code, perl.out, shell.code], [6, '42', 127]);
  });

  const { build, activation } = JSON.parse(await said('status', 'web', '--json')).targets[0].admitted;
  const [worker] = await podsOf(`worker,idunn/activation=${activation}`);

  await t.test('down leaves nothing', async () => {
    assert.equal((await fleet.idunn('down', 'web')).code, 0);
    for (const kind of ['pods', 'replicasets', 'secrets'])
      await eventually(
        () => namespace.list(kind),
        ({ length }) => length === 0,
      );
  });

  await t.test('K4: a revocation says so if a companion’s pod is left', async () => {
    // As on a lost node, no kubelet reports on this pod, and a deletion does not remove it.
    const metadata = { name: 'left', labels: worker?.metadata.labels, finalizers: ['example.org/lost'] };
    const spec = { ...worker?.spec, nodeName: 'lost' };
    await namespace.api('POST', 'pods', { metadata, spec });
    const answer = await said('release', 'revoke', build, '--reason', 'test');
    await namespace.kubectl('patch', 'pod/left', '--type=merge', '-p', '{"metadata":{"finalizers":null}}');
    assert.match(answer.replaceAll(/\s+/g, ' '), /may still run/);
  });
});
