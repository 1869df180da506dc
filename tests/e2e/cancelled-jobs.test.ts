import assert from 'node:assert/strict';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { type Job, sweep } from './lib/cancel-sweep.ts';
import { makeFleet } from './lib/fleet.ts';
import { echoOf, NODE } from './lib/granting-agent.ts';
import { needsGroups } from './lib/groups.ts';
import { fillState, jobsOf, rebind, STORE, withPushes } from './lib/long-jobs.ts';
import { NO_MINIO, startMinio } from './lib/minio.ts';
import { preloadProbe } from './lib/probed.ts';
import { IS_ROOT } from './lib/users.ts';

const probe = preloadProbe();
const STEP = `[runner.build]
programs = ["node"]
[[step]]
id = "print"
profile = "build"
argv = ["node", "echo/build.mjs"]
`;

/** A daemon with one deployed service that has data. */
async function setUp(t: TestContext) {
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
  return { fleet, daemon, jobs, cancel };
}

test('cancelled deployments leave nothing behind in the daemon', { skip: needsGroups }, async (t) => {
  const { fleet, jobs, cancel } = await setUp(t);
  await cancel('a fetch', jobs.fetch);
  await cancel('a build and its deployment', jobs.deployment);
  await cancel('a trial', jobs.trial);
  await rebind(fleet, (text) => `${withPushes(text)}\n[prebuilt]\nupload = true\n`);
  await cancel('the upload of a commit', jobs.push);
  await cancel('the upload of an artifact', jobs.artifact);
});

test('cancelled backups and restores leave nothing behind in the daemon', { skip: needsGroups }, async (t) => {
  const { fleet, daemon, jobs, cancel } = await setUp(t);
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
});
