import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OF_OTHER_PROGRAMS, OF_REPHRASING, OF_VALUES } from './lib/allowed-reads.ts';
import { type AllowedReads, messageReadFaults } from './lib/message-reads.ts';
import { linesOf, readRepository, repositoryOf } from './lib/repository.ts';

const faultsIn = (source: string, allowed: AllowedReads = {}): number =>
  messageReadFaults(repositoryOf(new Map([['packages/web/src/sample.ts', source]])), [allowed]).length;

test('no decision reads Idunn’s own sentences', () => {
  assert.deepEqual(linesOf(messageReadFaults(readRepository(), [OF_OTHER_PROGRAMS, OF_VALUES, OF_REPHRASING])), []);
});

test('the rule finds each way to read a message', () => {
  const reads = [
    "refusal.reason.includes('is busy')",
    'phase.note?.startsWith(PREFIX)',
    "(wait?.what ?? '').endsWith('a copy')",
    "remedy.toLowerCase().includes('run')",
    '/is gone/.test(messageOf(error))',
    'PATTERN.exec(incident.detail)',
    "found.because !== 'not read'",
    'why.reason === NO_START',
    "reason.replace(/^It failed: /, '')",
    "remedy.replaceAll(ADVICE, '')",
    "note?.split(', then ')",
    "how === 'timed out'",
    'lastReason.includes(WORDS.busy)',
    'SENTENCES.wait.plan.test(line)',
  ];
  for (const source of reads) assert.equal(faultsIn(source), 1, source);
});

test('the rule accepts codes, marks, comments and a program’s output', () => {
  const others = [
    '/^host-/.test(why.code)',
    "because === 'too-long'",
    "hasMark(note, 'stamp')",
    "reason.replace(/\\.$/, ' and more')",
    "remedy.split('\\n')",
    "note.replace(MARKS.stamp, '')",
    "// reason.includes('x')",
    "stderr.includes('no such file')",
  ];
  for (const source of others) assert.equal(faultsIn(source), 0, source);
});

test('an entry allows a read in its own package, and is a fault once no line needs it', () => {
  assert.equal(faultsIn("reason.includes('ENOENT')", { web: ['ENOENT'] }), 0);
  assert.equal(faultsIn("reason.includes('ENOENT')", { cli: ['ENOENT'] }), 2);
});

test('the rule finds a search for a phrase that Idunn writes, whatever the value is called', () => {
  const reads = [
    "x.trim().slice(1).includes('has no room')",
    'const FULL = /disk has no room$/;',
    "x === 'has no room'",
  ];
  for (const source of reads) {
    assert.equal(faultsIn(`say('The disk has no room.');\n${source}`), 1, source);
    assert.equal(faultsIn(`// The disk has no room.\n${source}`), 0, source);
  }
});
