import assert from 'node:assert/strict';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { IDUNN } from './lib/fleet.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, shown, sign, whenShown } from './lib/guestbook.ts';
import { lacksRelease, releasedCommand } from './lib/released.ts';
import { until } from './lib/until.ts';

const RELEASE = 'a39c0851';
const skip = (await enterComposeHost()) || lacksRelease(RELEASE);

const PASSWORD = 'correct-horse-battery';
const COMPOSE = GUESTBOOK_COMPOSE.replace(
  '  web:\n',
  `  web:\n    environment: { DB_PASSWORD: "\${DB_PASSWORD:-}" }\n`,
);
const UPLOAD = 'mkdir /entries/uploads && for n in $(seq 30); do echo $n > /entries/uploads/$n; done';

test(`a project of ${RELEASE} keeps running, and gets the protections of a new one`, { skip }, async (t) => {
  const fleet = await composeFleet(t);
  fleet.command = releasedCommand(RELEASE);
  await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', { ...GUESTBOOK, 'compose.yaml': COMPOSE });
  const binding = join(fleet.directory, 'bindings/guestbook.toml');
  const inWeb = async (line: string): Promise<string> => {
    const { id } = (await project.containers())['web'] ?? assert.fail('web has no container');
    return (await docker('exec', id, 'sh', '-c', line)).trim();
  };
  await project.firstUp();
  await project.must('env', 'set', 'guestbook', `DB_PASSWORD=${PASSWORD}`);
  await project.drained();
  await sign(project, 'first');
  await inWeb(`${UPLOAD} && echo kept > /own`);
  assert.ok((await readFile(binding, 'utf8')).includes(PASSWORD));
  const before = await project.containers();
  fleet.command = IDUNN;

  await t.test('the upgrade names the changes, and touches no container', async () => {
    const report = await project.must('upgrade');
    assert.match(report, /guestbook: .*--accept loss:/);
    assert.match(report, /guestbook: .*as secrets: DB_PASSWORD/);
    assert.ok(!report.includes(PASSWORD));
    assert.deepEqual(await project.containers(), before);
  });

  await t.test('its password leaves the binding, which others can no longer read', async () => {
    await until(
      () => readFile(binding, 'utf8'),
      (text) => !text.includes(PASSWORD),
    );
    assert.equal((await stat(binding)).mode & 0o004, 0);
  });

  await t.test('after a crash, the container still has its own files and its password', async () => {
    await docker('kill', before['web']?.id ?? '');
    await whenShown(project, 'one: first');
    assert.equal(await inWeb('echo $(cat /own) $DB_PASSWORD'), `kept ${PASSWORD}`);
  });

  await t.test('a version that deletes the uploads waits for consent', async () => {
    const deletes = 'command: sh -c "rm -rf /entries/uploads/*; exec sleep 1d"';
    await project.commit({ 'compose.yaml': COMPOSE.replace('command: sleep 1d', deletes) });
    const { code, out, err } = await project.idunn('up', 'guestbook', '--yes');
    assert.notEqual(code, 0);
    assert.match(out + err, /--accept loss:\S*uploads/);
    assert.deepEqual([await shown(project), await inWeb('ls /entries/uploads | wc -l')], ['one: first', '30']);
  });
});
