import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printJson, printLines } from './print.ts';
import { styleOf } from './style.ts';

const STEERS = 'a\u001b[2J\u001b]52;c;x\u0007\u001b[8m\r\u009b\u202eb';

function terminal() {
  const written: string[] = [];
  return { terminal: true, columns: 80, write: (text: string) => void written.push(text), written };
}

test('our own colours reach a terminal, and no other control character', () => {
  const out = terminal();
  const { bold, dim, good, bad, note } = styleOf({ variable: () => undefined }, out);
  const painted = [bold, dim, good, bad, note].map((paint) => paint('x')).join('\t');
  printLines(out, [painted, STEERS]);
  assert.deepEqual(out.written, [`${painted}\na·[2J·]52;c;x··[8m···b\n`]);
});

test('JSON keeps every character, and writes none that steers', () => {
  const out = terminal();
  printJson({ out }, STEERS);
  assert.match(out.written.join(''), /^[ -~]+\n$/);
  assert.equal(JSON.parse(out.written.join('')), STEERS);
});
