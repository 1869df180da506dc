import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageNamed } from './lib/compose-host/images.ts';
import { addImage } from './lib/compose-host/mirror.ts';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet, type Files, inEngine } from './lib/compose-project.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, guestbookPage, liveGuestbook, shown } from './lib/guestbook.ts';
import { until } from './lib/until.ts';

// Compose has hooks since 2.30, mounts of images since 2.35, and `pre_start` since 5.3.
const skip = await enterComposeHost('newest');

const withWeb = (lines: string) => ({ 'compose.yaml': GUESTBOOK_COMPOSE.replace('  web:\n', (head) => head + lines) });

const HOOKS = `    post_start:
      - command: sh -c 'echo started >> /entries/all'
    pre_stop:
      - command: sh -c 'echo "$$WORD" >> all'
        working_dir: /entries
        environment: { WORD: stopping }
`;

const HANGING_HOOK = `    stop_grace_period: 1s
    pre_stop: [{ command: sleep 1d }]
`;

test('hooks run when a container is replaced, and one that hangs blocks no deployment', { skip }, async (t) => {
  const project = await liveGuestbook(t, withWeb(HOOKS));
  assert.equal(await shown(project), 'one: started first');
  const inspected = await docker('inspect', ...(await inEngine(project.fleet, 'container')));
  assert.doesNotMatch(inspected, /WORD/, 'a hook may hold secrets, so the engine does not learn it');
  await project.commit(withWeb(HANGING_HOOK));
  await project.must('up', 'guestbook');
  assert.equal(await shown(project), 'one: started first stopping');
  await project.commit(guestbookPage('two'));
  await project.must('up', 'guestbook');
  assert.equal(await shown(project), 'two: started first stopping');
});

/** The hook has an image of its own. It migrates the entries, unless it is told to fail. */
const migrating = (version: string, ending = ''): Files =>
  withWeb(`    environment: { VERSION: ${version} }
    pre_start: [{ image: busybox, command: [sh, -c, "echo migrated-$$VERSION >> /entries/all; ${ending}"] }]
`);

test('a pre_start hook runs before each version, first on the copy, and leaves no container', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', { ...GUESTBOOK, ...migrating('v1') });
  await project.must('up', 'guestbook', '--yes', '--allow-root', '--grant', 'key:pre_start');
  await project.commit(migrating('v2'));
  assert.match(await project.must('up', 'guestbook'), /pause .*pre_start hook/);
  assert.equal(await shown(project), 'one: migrated-v1 migrated-v2');

  await project.commit(migrating('v3', 'echo no such column; exit 1'));
  const { out, err } = await project.idunn('up', 'guestbook');
  assert.match(err + out, /The rehearsal of guestbook failed.*no such column/s);
  assert.equal(await shown(project), 'one: migrated-v1 migrated-v2');
  await project.must('down', 'guestbook');
  await until(
    async () => (await docker('ps', '--all', '--quiet')) + (await docker('volume', 'ls', '--quiet')),
    (left) => left === '',
  );
});

const THEMED = `services:
  web:
    image: busybox
    init: true
    command: sh -c 'test -e /theme/bin/busybox && exec httpd -f -h /etc'
    environment: { VERSION: "1" }
    ports: ["127.0.0.1:8080:80"]
    volumes: [{ type: image, source: "theme:1", target: /theme }]
`;

test('a mounted image is sealed, and the copy has it too', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await Promise.all([addImage('theme', '1', imageNamed('busybox', 'latest')), fleet.daemon()]);
  const project = await addProject(fleet, 'themed', { 'compose.yaml': THEMED });
  await project.firstUp();
  await project.commit({ 'compose.yaml': THEMED.replace('"1"', '"2"') });
  assert.doesNotMatch(await project.must('up', 'themed'), /not rehearsed/);
  const id = (await project.containers())['web']?.id ?? '';
  assert.match(await docker('inspect', '--format={{json .HostConfig.Mounts}}', id), /"Source":"sha256:/);
});
