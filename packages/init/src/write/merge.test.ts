import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sectionsOf, textOfSections } from '@idunn/config/toml';
import { parse } from 'smol-toml';
import { mergedText } from './merge.ts';

const always = (): boolean => true;
const EARLIER = `# Head
target = "shop"

[service]
# The program.
path = "a.js"
required_environment = ["PORT", "OLD"]

[[state.store]]
id = "db"
kind = "postgres"

[environment]
OLD = "{state-url:db}"
`;
const OWN = `${EARLIER.replace('"OLD"]', '"OLD", "MINE"] # mine')}# Mine.
MINE = { text = "x", always = true }

[[process]]
id = "worker"
args = [
  "a", # first
]

[process.becomes]
path = "w.js"
# The end.
`;
const NEXT = `# Head
target = "shop"

[service]
# The program.
path = "b.js"
required_environment = ["PORT", "NEW"]

# Added.
[health]
path = "/up"

[environment]
NEW = "1"
`;

test('sections give the same text back, and name the elements of an array by their id', () => {
  const sections = sectionsOf(OWN);
  assert.equal(textOfSections(sections), OWN);
  assert.ok(sections.some(({ name }) => name === 'process#worker.becomes'));
});

test('a new proposal changes its own lines, and keeps those of a person', () => {
  for (const earlier of [EARLIER, null]) {
    const text = mergedText(OWN, earlier, NEXT, always) ?? '';
    const { service, environment, process, health, state } = JSON.parse(JSON.stringify(parse(text)));
    assert.equal(service.path, 'b.js');
    assert.deepEqual(service.required_environment, ['PORT', ...(earlier === null ? ['OLD'] : []), 'MINE', 'NEW']);
    assert.deepEqual(environment, { MINE: { text: 'x', always: true }, NEW: '1' });
    assert.deepEqual(process, [{ id: 'worker', args: ['a'], becomes: { path: 'w.js' } }]);
    assert.deepEqual([health, state], [{ path: '/up' }, undefined]);
    for (const comment of ['# Mine.', '# first', '# The end.', '# Added.']) assert.ok(text.includes(comment), comment);
  }
});

test('what a person changed or removed stays so while the proposal for it is the same', () => {
  const own = NEXT.replace('b.js', 'mine.js').replace('\n# Added.\n[health]\npath = "/up"\n', '');
  assert.equal(mergedText(own, NEXT, NEXT, always), own);
  assert.equal(mergedText(own, NEXT, NEXT.replace('"1"', '"2"'), always), own.replace('"1"', '"2"'));
});

test('an edited value stays and is named when its proposal changes, unless a flag sets it', () => {
  const file = (path: string, a: string, b: string): string =>
    `[service]\npath = "${path}"\n[runner.build]\nenvironment = { A = "${a}", B = "${b}" }\n`;
  const [earlier, own, next] = [file('a.js', '1', '1'), file('mine.js', 'mine', '1'), file('b.js', '2', '2')];
  const asked: string[] = [];
  assert.equal(
    mergedText(own, earlier, next, (name) => asked.push(name) > 0),
    file('mine.js', 'mine', '2'),
  );
  assert.deepEqual(asked, ['service.path', 'runner.build.environment.A']);
  assert.equal(
    mergedText(own, earlier, next, (name) => name !== 'service.path'),
    file('b.js', 'mine', '2'),
  );
  assert.equal(mergedText(own, null, next, always), next);
});

test('a file that is no TOML is not replaced', () => {
  assert.equal(mergedText('target = ', EARLIER, NEXT, always), null);
});
