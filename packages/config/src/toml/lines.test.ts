import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withLineReplaced, withLiteral, withoutCommentLines, withoutTopLevel } from './lines.ts';

test('a top-level key goes in any spelling, and a key of the same name in a table stays', () => {
  const tools = '\n[tools]\nnode = "24"\n';
  for (const line of ['', 'node = "web1"\n', '\n  node="web1" # ours\n', '"node" = """\nweb1"""\n']) {
    assert.equal(withoutTopLevel(`target = "a"\n${line}${tools}`, 'node'), `target = "a"\n${tools}`);
  }
  assert.equal(withoutTopLevel('target = "a"\nnode = "web1"', 'node'), 'target = "a"\n');
});

test('a line is replaced only in its table, and only if nobody has edited it', () => {
  const replaced = (text: string): string | null => withLineReplaced(text, 'state.a', 'a = 1', '# $&\nb = 2');
  assert.equal(replaced('a = 1\n[state]\na = 1\n'), 'a = 1\n[state]\n# $&\nb = 2\n');
  assert.equal(replaced('[state]\na = 1'), '[state]\n# $&\nb = 2');
  for (const text of ['a = 1\n', '[state]\na = 1 # mine\n', 'state = { a = 1 }\n']) assert.equal(replaced(text), null);
});

test('a comment line goes, and the same text in a string or behind a value stays', () => {
  const kept = "a = '''\n# Old\n'''\nb = 1 # Old\n";
  assert.equal(withoutCommentLines(`# Old one\n\n${kept}# Old two\n# Mine\n`, '# Old'), `${kept}# Mine\n`);
});

test('a literal string stays one where it can', () => {
  const text = "a = '''\nx\n'''\nb = '''\nx\n''' # mine\nc = \"x\"\n";
  assert.equal(withLiteral(text, 'b', 'y\n'), "a = '''\nx\n'''\nb = '''\ny\n''' # mine\nc = \"x\"\n");
  assert.deepEqual([withLiteral(text, 'b', "'''"), withLiteral(text, 'c', 'y')], [null, null]);
});
