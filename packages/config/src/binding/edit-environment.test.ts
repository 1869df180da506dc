import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parse } from 'smol-toml';
import { withVariable } from './edit-environment.ts';

fc.configureGlobal({ seed: 1 });

const valuesOf = (text: string): Record<string, unknown> => JSON.parse(JSON.stringify(parse(text)));
const commentsOf = (text: string): string[] => text.match(/# \w+/g) ?? [];

const SPELLINGS = {
  'a table': '# top\n[environment] # head\nA = "1" # first\n"B" = """\n2""" # second\n\n# next\n[route]\nx = 1\n',
  'an empty table without a last line end': 'x = 1\n[environment]',
  'no table': '[route] # head\nx = 1',
  'an inline table': 'environment = { A = "1", B = { secret = "b" } } # end\n[route]\nx = 1\n',
  'an inline table on several lines': 'environment = {\n  A = "1", # first\n  B = "2", # second\n}\n',
  'an empty inline table': 'environment = {}\n',
  'dotted keys':
    'environment.A = "1" # first\nenvironment.B.secret = "b"\nenvironment.B.always = true\n[route]\nx = 1\n',
  'tables of their own':
    '[environment.A] # first\nsecret = "a"\n[environment.B]\ntext = "2" # second\n[route]\nx = 1\n',
  'a runner’s variables of the same names': '[runner.build.environment]\nA = "1"\nB = "2"\n',
};

for (const [spelling, text] of Object.entries(SPELLINGS)) {
  test(`a variable is set and unset in ${spelling}, and all else stays`, () => {
    const { environment = {}, ...others } = valuesOf(text);
    for (const name of ['A', 'B', 'C']) {
      for (const value of [{ text: 'new' }, { secret: 'key' }, null]) {
        const edited = withVariable(text, name, value);
        const { environment: now = {}, ...rest } = valuesOf(edited);
        const { [name]: _, ...kept } = environment as Record<string, unknown>;
        assert.deepEqual(now, value === null ? kept : { ...kept, [name]: { ...value, always: true } }, edited);
        assert.deepEqual(rest, others);
        assert.deepEqual(commentsOf(edited), commentsOf(text));
      }
    }
  });
}

test('setting a new variable and unsetting it leaves the file as it was', () => {
  const text = SPELLINGS['a table'];
  assert.equal(withVariable(withVariable(text, 'C', { text: 'x' }), 'C', null), text);
});

test('any text comes back as it was given', async () => {
  const awkward = fc.constantFrom('', 'a=b', '{endpoint-port}', `"'\\`, 'a\r\nb\n', '\u007f\u001b', '$& $1', '"""');
  await fc.assert(
    fc.property(fc.oneof(awkward, fc.string({ unit: 'binary' })), (text) => {
      assert.deepEqual(valuesOf(withVariable('', 'A', { text })), { environment: { A: { text, always: true } } });
    }),
  );
});
