import assert from 'node:assert/strict';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { launchBrowser, NO_CHROMIUM, openTab } from '../../proofs/lib/page/browser.ts';
import { press, submit } from '../../proofs/lib/page/jobs/diary.ts';
import { linkOf } from '../../proofs/lib/page/visit.ts';
import { git } from '../../scripts/lib/ghostlight-source.mjs';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { addNotes } from './lib/notes.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const NO_PREVIEWS = (!IS_ROOT && 'previews need root') || needsGroups;
const SLOW = { limitMs: 180_000, againMs: 300 };

test('watch paths decide whether a push deploys', async (t) => {
  const fleet = await makeFleet(t);
  const notes = await addNotes(fleet);
  const binding = join(fleet.directory, 'bindings/notes.toml');
  await writeFile(binding, (await readFile(binding, 'utf8')).replace('[source]', '[source]\npoll = "1s"'));
  if (!NO_PREVIEWS) await appendFile(binding, '[previews]\ndomain = "previews.localhost"\nbranches = ["fix"]\n');
  await fleet.daemon();
  const idunn = async (expected: number, ...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, expected, out + err);
    return out + err;
  };
  const status = async () => {
    const answer = await fleet.client.status('notes');
    return answer.ok ? answer.value.targets[0] : undefined;
  };
  /** Waits until polling has dealt with the commit. */
  async function fateOf(commit: string): Promise<string> {
    const checks = new Set<string | null>();
    const seen = await until(
      status,
      (now) => {
        if (now?.poll?.state === 'watching' && now.poll.head === commit && now.transaction === null)
          checks.add(now.poll.checkedAt);
        return checks.size > 1;
      },
      SLOW,
    );
    return seen?.admitted?.revision === commit ? 'live' : seen?.poll?.skipped ? 'skipped' : 'failed';
  }
  await idunn(0, 'up', 'notes');
  assert.match(await idunn(3, 'edit', 'notes', '--watch-paths', 'src/!(*.md)'), /without !\(…\)/);
  await idunn(0, 'edit', 'notes', '--watch-paths', 'notes/**', '!**/*.md');

  await t.test('a push outside them is skipped with its reason, and an up by hand deploys it', async () => {
    const skipped = await fleet.commit({ 'notes/README.md': 'one', 'größe.txt': 'one' });
    assert.equal(await fateOf(skipped), 'skipped');
    assert.match(await idunn(0, 'status', 'notes'), /was skipped: it differs from the live commit in 2 files/);
    await idunn(0, 'up', 'notes');
    assert.equal(await fateOf(skipped), 'live');
  });

  await t.test('a change counts until it is live, also after a failure or a force push', async () => {
    const base = git(fleet.repository, 'rev-parse', 'HEAD').trim();
    assert.equal(await fateOf(await notes.release('broken', 'process.exit(1);')), 'failed');
    assert.equal(await fateOf(await fleet.commit({ 'notes/README.md': 'two' })), 'failed');
    assert.equal(await fateOf(await notes.release('one')), 'live');

    git(fleet.repository, 'switch', '--quiet', '--detach', base);
    const forced = await fleet.commit({ 'notes/README.md': 'three' });
    git(fleet.repository, 'switch', '--quiet', '--force-create', 'main');
    assert.deepEqual([await fateOf(forced), await notes.served()], ['live', 'nothing']);
  });

  await t.test('the page shows a skipped push, and changes the paths', { skip: NO_CHROMIUM }, async (s) => {
    assert.equal(await fateOf(await fleet.commit({ 'größe.txt': 'two' })), 'skipped');
    await using browser = await launchBrowser();
    const link = await linkOf(fleet, s);
    const { page, settled } = await openTab(browser, new URL(link).origin);
    await page.goto(link);
    await settled();
    await page.goto('/services/notes?tab=settings');
    await page.getByText('differs from the live commit in 1 file').waitFor();
    await press(page.getByRole('region', { name: 'Watch paths' }), 'Change');
    await page.getByRole('dialog').getByRole('textbox').fill('notes/**\n\n deployment \n!**/*.md\n');
    await press(page.getByRole('dialog'), 'Review');
    await submit(page, 'Apply', 'Saved.');
    assert.match(await readFile(binding, 'utf8'), /^watch_paths = \["notes\/\*\*", "deployment", "!\*\*\/\*.md"\]$/m);
  });

  await t.test('previews follow them', { skip: NO_PREVIEWS }, async () => {
    const listed = (holds: (text: string) => boolean) =>
      until(async () => (await fleet.idunn('preview', 'list', '--service', 'notes')).out, holds, SLOW);

    // The branch lacks production's last change of the app, which is no change of its own.
    git(fleet.repository, 'switch', '--quiet', '--detach');
    await fleet.commit({ 'notes/README.md': 'on the branch' });
    const branch = git(fleet.repository, 'rev-parse', 'HEAD').trim();
    git(fleet.repository, 'switch', '--quiet', 'main');
    assert.equal(await fateOf(await notes.release('two')), 'live');
    git(fleet.repository, 'switch', '--quiet', '--create', 'fix', branch);
    assert.match(await listed((text) => text.includes('skipped the last push of fix')), /has no preview/);

    const previewed = (await notes.release('fixed')).slice(0, 7);
    await listed((text) => text.includes(`${previewed} live`));
    await fleet.commit({ 'notes/README.md': 'again' });
    assert.ok((await listed((text) => text.includes('skipped the last push of fix'))).includes(`${previewed} live`));
    await idunn(0, 'preview', 'down', 'fix', '--service', 'notes');
  });
});
