import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { requestOf } from '@idunn/client';
import { noPostgres, startPostgres } from '@idunn/drivers/testing';
import { addAttended } from './lib/attended.ts';
import { callUntilAborted, type Job, sweep, transactUntilAborted } from './lib/cancel-sweep.ts';
import { NO_DOCKER, startDocker } from './lib/docker.ts';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { echoOf, fleetWithAgent, NODE } from './lib/granting-agent.ts';
import { needsGroups } from './lib/groups.ts';
import { NO_MINIO, startMinio } from './lib/minio.ts';
import { addOrders } from './lib/orders.ts';
import { makeImage } from './lib/podman.ts';
import { preloadProbe } from './lib/probed.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const probe = preloadProbe();
/** More than the buffers of a stream hold, so that a reader who leaves finds the writer waiting. */
const noise = (): string => randomBytes(1_500_000).toString('base64');
const STORE = '[[state.store]]\nid = "media"\nkind = "files"\npath = "media"\n';
const STEP = `[runner.build]
programs = ["node"]
[[step]]
id = "print"
profile = "build"
argv = ["node", "echo/build.mjs"]
`;

function jobsOf(fleet: Fleet, target = 'echo') {
  const { client } = fleet;
  const recipe = readFileSync(join(fleet.repository, `deployment/${target}.toml`), 'utf8');
  const prepare = () => fleet.commit({ [`${target}/noise`]: noise() });
  const call = (name: Parameters<typeof requestOf>[1], body: object, success: RegExp): Job => ({
    run: (signal) => callUntilAborted(requestOf(client.socket, name, { body, signal }), success),
  });
  const transaction = (command: Parameters<typeof transactUntilAborted>[1]): Job => ({
    run: (signal) => transactUntilAborted(client, command, signal),
  });
  function upload(route: string, content: Buffer, success: RegExp, signal: AbortSignal) {
    const [path, bytes] = [`/v1/targets/${target}/${route}`, Readable.from([content])];
    return callUntilAborted({ socket: client.socket, method: 'POST', path, bytes, signal }, success);
  }
  const git = (...words: string[]): Buffer =>
    execFileSync('git', ['-C', fleet.repository, ...words], { input: '', maxBuffer: Infinity });
  const head = (): string => String(git('rev-parse', 'HEAD')).trim();
  /** Each push has the same parent, so that the packs do not grow. */
  const base = head();
  const push = {
    async prepare() {
      git('reset', '--hard', base);
      await prepare();
    },
    run: (signal: AbortSignal) =>
      upload(`pushes?commit=${head()}`, git('pack-objects', '--all', '--stdout'), /idunn\.push\//, signal),
  };
  return {
    fetch: { prepare, ...call('plan', { target, ref: null }, /idunn\.plan/) },
    deployment: { prepare, ...transaction({ kind: 'up', target, ref: null }) },
    trial: call('try', { target, ref: null, recipe }, /idunn\.observation.*"service"/),
    backup: call('backUp', { target }, /idunn\.backup\//),
    backupTrial: call('tryBackup', { target }, /"verified"/),
    offsite: call('backUpOffsite', {}, /idunn\.offsite/),
    push,
    artifact: { run: (signal: AbortSignal) => upload('artifacts?bytes=0', Buffer.from(noise()), /sha256/, signal) },
    pushedDeployment: {
      prepare: () => push.prepare().then(() => push.run(new AbortController().signal)),
      run: (signal: AbortSignal) => transaction({ kind: 'up', target, ref: head() }).run(signal),
    },
    async restore(): Promise<Job> {
      const backup = await client.backup({ target });
      assert.ok(backup.ok, JSON.stringify(backup));
      // A restore ends before the service has restarted.
      const settle = () =>
        until(
          () => client.status(target),
          (status) =>
            status.ok && status.value.targets.every((one) => one.health === 'healthy' && one.transaction === null),
        );
      return { settle, ...transaction({ kind: 'restore', target, file: backup.value.file }) };
    },
  };
}

async function rebind({ directory }: Fleet, change: (text: string) => string): Promise<void> {
  const file = join(directory, 'bindings/echo.toml');
  await writeFile(file, change(await readFile(file, 'utf8')));
}

const withPushes = (binding: string): string => binding.replace(/^origin = .*\nref = .*/m, 'push = true');

async function fillState(root: string): Promise<void> {
  for (const name of ['a', 'b', 'c']) await writeFile(join(root, 'media', name), noise());
}

test('cancelled jobs leave nothing behind in the daemon', { skip: needsGroups }, async (t) => {
  const fleet = await makeFleet(t);
  const root = join(fleet.work, 'echo');
  await mkdir(root);
  const model = await readFile(join(fleet.directory, 'bindings/ghostlight.toml'), 'utf8');
  await addAttended(fleet, {
    target: 'echo',
    ...(IS_ROOT && { user: 'irc' }),
    files: { 'main.mjs': echoOf('first'), 'build.mjs': 'for (let line = 0; line < 200; line++) console.log(line);' },
    interpreter: { name: 'node', path: NODE },
    service: 'path = "main.mjs"\ninterpreter = "node"\nprotocol = "http"\nargs = ["{endpoint-port}", "127.0.0.1"]',
    health: 'kind = "http"\npath = "/"\ninterval_ms = 200',
    recipe: STEP + STORE,
    binding: `[endpoint]\n[state]\nroot = "${root}"\n${model.match(/^\[runner\..*\n(?:.+\n)*/gm)?.join('')}`,
  });
  const [daemon, jobs] = [await probe(fleet, await fleet.daemon()), jobsOf(fleet)];
  const cancel = (name: string, job: Job) => t.test(name, (inner) => sweep(inner, [daemon], job));
  await jobs.deployment.run(t.signal);
  await fillState(root);

  await cancel('a fetch', jobs.fetch);
  await cancel('a build and its deployment', jobs.deployment);
  await cancel('a trial', jobs.trial);
  await cancel('a backup', jobs.backup);
  await cancel('the trial of a backup', jobs.backupTrial);
  await cancel('a restore', await jobs.restore());
  // The client's leaving cancels only the backups. An upload to the bucket goes on.
  await t.test('an off-site backup', { skip: NO_MINIO }, async (inner) => {
    const { url, credentialsFile } = await startMinio(t);
    const key = join(fleet.work, 'offsite.key');
    const { code, err } = await fleet.idunn(
      'offsite',
      'init',
      url,
      '--credentials-file',
      credentialsFile,
      '--key',
      key,
    );
    assert.equal(code, 0, err);
    await sweep(inner, [daemon], jobs.offsite);
  });
  await rebind(fleet, (text) => `${withPushes(text)}\n[prebuilt]\nupload = true\n`);
  await cancel('the upload of a commit', jobs.push);
  await cancel('the upload of an artifact', jobs.artifact);
});

test('cancelled jobs of an image leave nothing behind in the daemon', { skip: NO_DOCKER }, async (t) => {
  const fleet = await makeFleet(t);
  const { socket } = await startDocker(t);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${socket}"\n`);
  await mkdir(join(fleet.repository, 'echo'));
  await makeImage(join(fleet.repository, 'echo'), {});
  // The mode makes Idunn copy the file out of the engine's export.
  await addAttended(fleet, {
    target: 'echo',
    user: 'irc',
    files: {
      Dockerfile: 'FROM scratch\nCOPY root /\nCOPY --chmod=600 noise /\nUSER 1000\nCMD ["/bin/sh", "-c", "exit 3"]\n',
    },
    service: 'image = { dockerfile = "echo/Dockerfile", context = "echo" }\nport = 80\nprotocol = "http"',
    health: 'kind = "http"\npath = "/"',
    binding: '[endpoint]\n[runner.dockerfile]\nkind = "dockerfile"\n',
  });
  await fleet.edit('deployment/echo.toml', (text) => text.replace(/\[\[artifact[^]*artifact = "app"/, '[service]'));
  await rebind(fleet, (text) => text.replace('single_process = true', 'driver = "container"'));
  const [daemon, jobs] = [await probe(fleet, await fleet.daemon()), jobsOf(fleet)];
  const trial = { ...jobs.trial, prepare: jobs.fetch.prepare };

  for (const during of ['/build', '/export', '/get', '/images/load']) {
    await t.test(`the engine’s ${during}`, (inner) => sweep(inner, [daemon], { ...trial, during }));
  }
  await t.test('a trial in a container', (inner) => sweep(inner, [daemon], jobs.trial));
});

const WITH_POSTGRES = { skip: needsGroups || noPostgres() };
test('cancelled jobs of a database server leave nothing behind in the daemon', WITH_POSTGRES, async (t) => {
  await using server = await startPostgres();
  const fleet = await makeFleet(t);
  const daemon = await probe(fleet, await fleet.daemon());
  await addOrders(fleet, server.url);
  assert.equal((await fleet.up('orders')).code, 0);
  const jobs = jobsOf(fleet, 'orders');
  const cancel = (name: string, job: Job) => t.test(name, (inner) => sweep(inner, [daemon], job));

  await cancel('a backup', jobs.backup);
  await cancel('the trial of a backup', jobs.backupTrial);
  await cancel('a restore', await jobs.restore());
});

test('cancelled jobs leave nothing behind in an agent', { skip: !IS_ROOT }, async (t) => {
  const { fleet, daemon, agent, owner, grant } = await fleetWithAgent(t);
  const root = join(fleet.work, 'echo');
  await mkdir(root);
  owner.places.push(root);
  await grant('uploads', 'backups', 'restore');
  await fleet.edit('deployment/echo.toml', (text) => text + STORE);
  await rebind(fleet, (text) => `${withPushes(text)}\n[state]\nroot = "${root}"\n`);
  const [processes, jobs] = [
    [await probe(fleet, Number(agent.pid)), await probe(fleet, daemon)] as const,
    jobsOf(fleet),
  ];
  const cancel = (name: string, job: Job) => t.test(name, (inner) => sweep(inner, processes, job));
  await jobs.pushedDeployment.prepare();
  await jobs.pushedDeployment.run(t.signal);
  await fillState(root);

  await cancel('an upload, its build and its deployment', jobs.pushedDeployment);
  await cancel('a backup', jobs.backup);
  await cancel('a restore', await jobs.restore());
});
