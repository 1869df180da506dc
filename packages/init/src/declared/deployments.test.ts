import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NODE, proposed } from '../testing/declared.ts';
import { doubtsOf } from '../testing/proposed.ts';

test('a file that is malformed or too large is named', async () => {
  const levels = Array.from({ length: 9 }, (_, at) => `a${at + 1}: &a${at + 1} [${`*a${at},`.repeat(9)}]`);
  const merges = Array.from({ length: 30 }, (_, at) => `a${at + 1}: &a${at + 1} { <<: [*a${at}, *a${at}] }`);
  for (const [file, text] of [
    ['Procfile', `web: node server.js ${'a '.repeat(100_000)}`],
    ['src/main/resources/application.yml', `a0: &a0 x\n${levels.join('\n')}`],
    ['compose.yml', `a0: &a0 { x: 1 }\n${merges.join('\n')}`],
    ['render.yaml', '['.repeat(50_000)],
    ['config/deploy.yml', 'a: &a [*a]'],
    ['fly.toml', '[mounts]\ndestination = 1'],
    ['app.json', '{'],
    ['.env.example', '#'.repeat(300_000)],
  ] as const) {
    assert.match(doubtsOf(await proposed({ ...NODE, [file]: text })), new RegExp(`${file} is not used: \\w`));
  }
});
