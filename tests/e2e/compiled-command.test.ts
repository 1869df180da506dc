import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';

const COMMAND = process.env['IDUNN_E2E_COMMAND'];
const skip = COMMAND === undefined && 'only the bundle has compiled code';

/** Prints whether V8 took the code of each script that was given some. */
const REPORTER = `const vm = require('node:vm');
vm.Script = class extends vm.Script {
  constructor(...given) {
    super(...given);
    if (this.cachedDataRejected !== undefined) console.log(this.cachedDataRejected ? 'refused' : 'taken');
  }
};`;

function copyOfCommand(t: TestContext): { everyday: string; help: (...flags: string[]) => string } {
  const [from, to] = [dirname(COMMAND ?? ''), mkdtempSync(join(tmpdir(), 'idunn-compiled-'))];
  t.after(() => rmSync(to, { recursive: true }));
  for (const file of globSync('*.js*', { cwd: from })) cpSync(join(from, file), join(to, file));
  symlinkSync(join(from, 'node_modules'), join(to, 'node_modules'));
  writeFileSync(join(to, 'reporter.cjs'), REPORTER);
  const words = ['--require', join(to, 'reporter.cjs'), join(to, 'idunn.js'), '--help'];
  return {
    everyday: globSync(join(to, 'everyday-*.js'))[0] ?? assert.fail('the bundle has no everyday chunk'),
    help: (...flags) => execFileSync(process.execPath, [...flags, ...words], { encoding: 'utf8' }),
  };
}

test('the command starts from its compiled code, and without it where V8 refuses that', { skip }, (t) => {
  const { help } = copyOfCommand(t);
  assert.match(help(), /^taken\n.*Deploys your apps/s);
  assert.match(help('--max-opt=1'), /^refused\n.*Deploys your apps/s);
});

test('a change to the command’s text counts, even one that keeps its length', { skip }, (t) => {
  const { everyday, help } = copyOfCommand(t);
  writeFileSync(everyday, readFileSync(everyday, 'utf8').replace('Deploys your apps', 'Deploys YOUR apps'));
  assert.match(help(), /Deploys YOUR apps/);
});
