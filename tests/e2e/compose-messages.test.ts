import assert from 'node:assert/strict';
import { appendFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, atTerminal, composeFleet } from './lib/compose-project.ts';
import { GUESTBOOK, guestbookPage } from './lib/guestbook.ts';
import { NO_PODMAN, startPodman } from './lib/podman.ts';

const skip = await enterComposeHost();

test('the messages about a project name only what its operator has', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', { ...GUESTBOOK, '.env.example': 'TITLE=\n' });
  const first = await project.firstUp();
  assert.match(first, /does not read \.env\.example.*idunn env set guestbook/s);
  await project.commit(guestbookPage('two'));
  assert.doesNotMatch(first + (await project.must('up', 'guestbook')), /migration|guestbook\/1/);

  assert.match(await project.must('job', 'list', 'guestbook'), /has no jobs. To add one: idunn job add guestbook/);
  assert.match((await project.idunn('job', 'run', 'guestbook', 'mail')).err, /has no job mail.*idunn job list/s);

  await project.must('exec', 'guestbook', 'web', '--', 'sh', '-c', 'mkdir /uploads; echo a > /uploads/photo');
  await project.commit(guestbookPage('three'));
  const { output } = await atTerminal(project, ['up']);
  assert.equal(output.match(/wrote \/uploads/g)?.length, 1, output);
});

test('Podman’s socket is refused before a binding is written', { skip: skip || NO_PODMAN }, async (t) => {
  const fleet = await composeFleet(t);
  const { socket } = await startPodman(t);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${socket}"\n`);
  await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', GUESTBOOK);
  const { code, out, err } = await project.idunn('up', 'guestbook', '--yes', '--allow-root');
  assert.equal(code, 3, err + out);
  assert.match(err + out, /is Podman’s socket.*idunn init/s);
  assert.deepEqual(await readdir(join(fleet.directory, 'bindings')), []);
});
