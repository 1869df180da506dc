import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

// What the compiler says of a consumer's program: no operation can be called without a clearance, and none can be
// made up.

const repository = fileURLToPath(new URL('../../../../', import.meta.url));
const root = mkdtempSync(join(tmpdir(), 'idunn-ladder-types-'));
after(() => rmSync(root, { recursive: true }));

const PROGRAM = `import type { AppData, Clearance, Guard, ReleaseOperations, Slot } from '@idunn/ladder';
declare const operations: ReleaseOperations;
declare const data: AppData;
declare const guard: Guard;
declare const slot: Slot;
declare const clearance: Clearance;
const at = { namespace: 'orchard-qa', deadlineMs: 1 };
export const use = [operations, data, guard, slot, clearance, at];
`;
const CLEARED = 'await operations.sleep(clearance, at);';
const MADE_UP = "import { Clearance as C } from '@idunn/ladder'; new C(slot);";

const refusedByTheCompiler: readonly (readonly [what: string, statement: string, code: string])[] = [
  ['nothing for the clearance', 'await operations.sleep(at);', 'TS2554'],
  ['a slot for the clearance', 'await operations.sleep(slot, at);', 'TS2739'],
  ['what looks like a clearance', 'await operations.wake({ slot }, at);', 'TS2741'],
  ['what was only looked at', "await operations.wake(guard.allowUnknown().look({ slot: 'qa' }), at);", 'TS2345'],
  ['an answer that nobody read', "await operations.wake(await guard.clear({ slot: 'qa' }), at);", 'TS2345'],
  ['a bare text for a reference', "await guard.clear('production');", 'TS2345'],
];

const statements = [CLEARED, MADE_UP, ...refusedByTheCompiler.map(([, statement]) => statement)];
const fileOf = (statement: string): string => `consumer-${statements.indexOf(statement)}.ts`;
let said: string;

// A program for each statement, and one run of the compiler for all.
before(async () => {
  symlinkSync(join(repository, 'node_modules'), join(root, 'node_modules'));
  writeFileSync(join(root, 'package.json'), '{"type":"module"}');
  const compilerOptions = { composite: false, noEmit: true, declaration: false, sourceMap: false };
  const tsconfig = { extends: join(repository, 'tsconfig.base.json'), compilerOptions, files: statements.map(fileOf) };
  writeFileSync(join(root, 'tsconfig.json'), JSON.stringify(tsconfig));
  for (const statement of statements) writeFileSync(join(root, fileOf(statement)), `${PROGRAM}${statement}\n`);
  const tsc = join(repository, 'node_modules/.bin/tsc');
  const { stdout } = await promisify(execFile)(process.execPath, [tsc, '-p', root]).catch(
    (error: { readonly stdout: string }) => error,
  );
  said = stdout;
});

/** The compiler's complaints about the consumer's own program, by code. */
const complaints = (statement: string): readonly string[] =>
  said
    .split('\n')
    .filter((line) => line.includes(fileOf(statement)))
    .flatMap((line) => /error (TS\d+)/.exec(line)?.[1] ?? []);

test('with a clearance it compiles', () => assert.deepEqual(complaints(CLEARED), []));

test('the class of a clearance is a type only, and its constructor is private', () => {
  assert.deepEqual(complaints(MADE_UP).toSorted(), ['TS1362', 'TS1485', 'TS2673']);
});

for (const [what, statement, code] of refusedByTheCompiler) {
  test(`it does not compile with ${what}`, () => assert.deepEqual(complaints(statement), [code]));
}
