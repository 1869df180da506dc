import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Repository, readRepository, repositoryOf, type SourceFile } from './lib/repository.ts';

/** The files that start a child without `runToEnd`, by the reason that each has. */
const STARTERS: Readonly<Record<string, readonly string[]>> = {
  'implements the starting or killing of programs': [
    'kernel/src/programs/run.ts',
    'kernel/src/spawn/index.ts',
    'kernel/src/system/platform.ts',
  ],
  'does not wait for the child’s end': [
    'attendant/src/rehearser.ts',
    'cli/src/page/browser.ts',
    'daemon/src/apps/adopt/open.ts',
    'drivers/src/compose/data/freeze.ts',
    'drivers/src/runtime/process/database-relay/outer-relays.ts',
    'drivers/src/runtime/process/delegated-group.ts',
    'drivers/src/runtime/process/exec/start-watchdog.ts',
    'drivers/src/runtime/process/gate/in-container.ts',
    'drivers/src/runtime/process/gate/launcher.ts',
    'drivers/src/runtime/process/launch.ts',
    'drivers/src/runtime/process/output.ts',
    'drivers/src/runtime/process/writable/namespace.ts',
    'drivers/src/runtime/rehearsal/start/empty-redis.ts',
    'drivers/src/runtime/rehearsal/try/explorer.ts',
    'drivers/src/runtime/windows/ask-to-end.ts',
    'install/src/system/daemon-process.ts',
    'kernel/src/helper/start.ts',
    'kernel/src/ownership/first-process.ts',
    'stores/src/copy/trial/overlays.ts',
    'stores/src/server/temporary.ts',
  ],
  'streams to or from the child': [
    'attendant/src/check.ts',
    'cli/src/edge/clone.ts',
    'cli/src/region/upgrade/member.ts',
    'cli/src/remote/ssh.ts',
    'cli/src/server/install.ts',
    'cli/src/server/shell.ts',
    'drivers/src/build/bubblewrap/launch.ts',
    'drivers/src/build/git/process.ts',
    'drivers/src/build/runner/runner.ts',
    'drivers/src/build/runner/windows.ts',
    'drivers/src/compose/trial/visitor.ts',
    'drivers/src/runtime/systemd/journal.ts',
    'ladder/src/data/postgres-programs.ts',
    'stores/src/server/packings.ts',
  ],
  'gives the child its own terminal or standard streams': [
    'cli/src/edge/editor.ts',
    'cli/src/edge/repeat-as.ts',
    'cli/src/edge/shell.ts',
    'drivers/src/build/bubblewrap/egress/forwarder.ts',
    'drivers/src/runtime/process/gate/as-parent.ts',
    'install/src/upgrade/package.ts',
  ],
  'is synchronous': [
    'kernel/src/helper/version.ts',
    'simulator/src/main.ts',
    'stores/src/backups/parts/new-part.ts',
    'stores/src/copy/trial/mounter.ts',
    'stores/src/exact/mirror-index.ts',
  ],
  'passes files on further descriptors': ['drivers/src/compose/read/sandboxed.ts'],
  'runs too often to fork, and ends the group as soon as its leader exits': ['attendant/src/probes/command.ts'],
};

const STARTING_MODULE = /^(?:node:child_process|@idunn\/kernel\/spawn|\.[./]*\/spawn\/index\.ts)$/;
const ONLY_TYPES = /^\s*(?:type\b|\{(?:\s*type \w+,?)+\s*\})/;

/** Any string that names such a module counts, so that the rule also sees `process.getBuiltinModule`. */
function startsChildren({ literals, imports }: SourceFile): boolean {
  const forTypes = imports.filter(
    ({ specifier, clause }) => STARTING_MODULE.test(specifier) && ONLY_TYPES.test(clause),
  );
  return literals.filter(({ text }) => STARTING_MODULE.test(text)).length > forTypes.length;
}

const productFiles = ({ files }: Repository, matches: (file: SourceFile) => boolean): string[] =>
  [...files.values()]
    .filter((file) => file.role === 'product' && matches(file))
    .map(({ path }) => path.slice('packages/'.length))
    .toSorted();

test('the product runs programs through @idunn/kernel/programs, except in the listed files', () => {
  assert.deepEqual(productFiles(readRepository(), startsChildren), Object.values(STARTERS).flat().toSorted());
});

test('only killGroup uses execFile, because it must load child_process on demand', () => {
  const users = productFiles(readRepository(), ({ code }) => /\bexecFile\b/.test(code));
  assert.deepEqual(users, ['kernel/src/system/platform.ts']);
});

test('the rule sees a new wrapper, and lets types and tests through', () => {
  const texts = {
    'packages/a/src/imported.ts': "import { type ChildProcess, spawn as start } from 'node:child_process';\n",
    'packages/a/src/lazy.ts': "process.getBuiltinModule('node:child_process');\n",
    'packages/a/src/types.ts': "import type { ChildProcess } from 'node:child_process';\n",
    'packages/a/src/one.test.ts': "import { spawn } from 'node:child_process';\n",
  };
  const found = productFiles(repositoryOf(new Map(Object.entries(texts))), startsChildren);
  assert.deepEqual(found, ['a/src/imported.ts', 'a/src/lazy.ts']);
});
