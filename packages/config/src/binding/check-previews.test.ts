import assert from 'node:assert/strict';
import { test } from 'node:test';
import { change, docsExample, faultLines } from '../testing/documents.ts';
import { parseBinding } from './parse.ts';

const BINDING = docsExample('binding');
const parse = (lines: string, text = BINDING) =>
  parseBinding(`${text}\n[previews]\ndomain = "preview.example.com"\n${lines}\n`, 'binding.toml');
const faults = (lines: string, text = BINDING): string => faultLines(parse(lines, text)).join('\n');

test('a copy needs a word on how it is scrubbed', () => {
  const statements = 'neutralise = [{ what = "mail", statement = "DELETE FROM outbox" }]';
  for (const way of ['scrub = ["bin/scrub"]', 'scrub = false', statements]) {
    assert.ok(parse(`data = "copy"\n${way}\nuploads = true`).ok, way);
    assert.match(faults(way), /previews\.(?:scrub|neutralise): it needs data = "copy"/);
  }
  for (const none of ['', 'neutralise = []'])
    assert.match(faults(`data = "copy"\n${none}`), /previews\.scrub is missing: .*scrub = \["bin\/scrub"\]/);
  assert.match(faults('uploads = true'), /previews\.uploads: it needs data = "copy"/);
  assert.ok(parse('uploads = false\nseed = ["bin/seed"]').ok);
});

test('a certificate and its key go together', () => {
  assert.ok(parse('certificate = "/etc/a.pem"\nkey = "/etc/a.key"').ok);
  assert.match(faults('certificate = "/etc/a.pem"'), /previews\.key is missing/);
  assert.match(faults('key = "/etc/a.key"'), /previews\.certificate is missing/);
});

test('only a service from Git with an HTTP route has previews, and a preview has none', () => {
  const pushed = BINDING.replace(/^origin = .*\n/m, 'push = true\n').replace(/^ref = .*\n/m, '');
  assert.match(faults('', pushed), /branches need a Git repository/);
  assert.match(faults('', change(BINDING, '[route]', '[route]\nprotocol = "tcp"')), /an HTTP \[route\]/);
  assert.match(faults('', BINDING.replace(/^\[route\]\n(?:.+\n)+/m, '')), /an HTTP \[route\]/);
  assert.match(faults('', `preview_of = "shop"\n${BINDING}`), /a preview has no previews/);
});
