import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type BindingDocument, parseBinding } from '@idunn/config';
import { bringsUnsafeScrub } from './previews.ts';
import { refusedIfStale } from './save.ts';
import { lockedSections } from './sections.ts';
import { editedText } from './text.ts';
import { previewFormOf } from './view.ts';

const APP = `schema = "idunn.binding/v1"
target = "shop"
[source] # ours
origin = "https://git.example.org/acme/shop"
ref = "refs/heads/main"
minimum_revision = "${'a'.repeat(40)}"
[state]
root = "/srv/shop"
[endpoint]
[route]
listen = { port = 8_080 }
`;
const PROJECT = `${APP}[compose]\ngrants = ["root"]\n`;
const PREVIEWS = `[previews]
domain = 'p.example'
data = "copy"
sleep_after = "1h"
[previews.environment]
MODE = "test" # stays
KEY = { secret = "TEST_KEY" }
[[previews.neutralise]]
what = "mail"
statement = "DELETE FROM mail"
`;

function parsed(text: string): BindingDocument {
  const bound = parseBinding(text, 'shop.toml');
  return bound.ok ? bound.value : assert.fail(bound.refusal.reason);
}
const edited = (text: string, request: Parameters<typeof editedText>[1]): BindingDocument =>
  parsed(editedText(parsed(text), request));

test('deploy_on_push needs no poll line, and turning it off also ends an older one', () => {
  assert.equal(parsed(APP).binding.source.poll, undefined);
  assert.equal(edited(APP, { deployOnPush: true }).binding.source.poll, 60_000);
  const both = edited(APP.replace('[state]', 'poll = "1h"\n[state]'), { deployOnPush: true });
  assert.equal(both.binding.source.poll, 3_600_000);
  assert.equal(editedText(both, { deployOnPush: false }), APP);
  assert.equal(parseBinding(both.document.text.replace('= true', '= false'), 'shop.toml').ok, false);
});

test('a change and its undoing leave every other line as it was', () => {
  const changed = edited(APP, {
    healthPath: '/up',
    compress: true,
    backups: { cron: '0 1 * * *', timeZone: 'Europe/Oslo', keep: 3 },
  });
  const backups = { cron: null, timeZone: 'Europe/Oslo', keep: 3 };
  const withoutBackups = APP.replace('[endpoint]', 'backup_schedule = false\n$&');
  assert.equal(editedText(changed, { healthPath: null, compress: false, backups }), withoutBackups);
  assert.equal(refusedIfStale(changed, changed.digest), null);
  assert.equal(refusedIfStale(changed, parsed(APP).digest)?.ok, false);
});

test('a project has its limits and its health path in [compose]', () => {
  const limits = [
    { container: 'web.1', memoryBytes: 2 ** 28, cpuMillis: null },
    { container: 'db', memoryBytes: null, cpuMillis: null },
  ];
  const { binding, document } = edited(PROJECT, { limits, healthPath: '/up' });
  assert.deepEqual([binding.compose?.limits, binding.compose?.health], [{ 'web.1': { memory_bytes: 2 ** 28 } }, '/up']);
  assert.deepEqual(edited(document.text, { limits: [], healthPath: null }).binding, parsed(PROJECT).binding);
});

test('the form of previews keeps what it does not show, and typed text stays text', () => {
  const bound = parsed(APP + PREVIEWS);
  const form = previewFormOf(bound.binding) ?? assert.fail();
  assert.equal(editedText(bound, { previews: form }), APP + PREVIEWS);
  const text = '"\n[workload]\n{state-root}';
  const { previews } = edited(APP + PREVIEWS, { previews: { ...form, variables: { NOTE: text } } }).binding;
  assert.deepEqual(previews?.environment, { KEY: { secret: 'TEST_KEY' }, NOTE: { text, always: true } });
  assert.equal(editedText(bound, { previews: null }), `${APP}# stays\n`);
});

test('a form chooses no code that would reach the machine', () => {
  const withHostPath = PROJECT.replace('"root"', '"host-path:/srv/media"');
  const isLocked = (text: string): boolean => 'repository' in lockedSections(parsed(text).binding, true);
  const ownUser = `${APP}[workload]\nuser = "shop"\n`;
  assert.deepEqual([PROJECT, withHostPath, APP, ownUser].map(isLocked), [false, true, true, false]);
  const isUnsafe = (text: string): boolean =>
    bringsUnsafeScrub(parsed(text).binding, parsed(text + PREVIEWS).binding, true);
  assert.deepEqual([PROJECT, withHostPath, ownUser].map(isUnsafe), [false, true, true]);
});
