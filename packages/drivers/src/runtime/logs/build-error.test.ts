import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildErrorIn } from './build-error.ts';

/** Shortened outputs. The text that should be quoted stands between « and ». */
const OUTPUTS: Readonly<Record<string, string>> = {
  'pip, without such a version': `ERROR: Ignored the following yanked versions: 0.1
«ERROR: Could not find a version that satisfies the requirement flask==0.0.99»
ERROR: No matching distribution found for flask==0.0.99`,
  'pip, with a package that does not build': `  error: subprocess-exited-with-error
      «Error: pg_config executable not found.»
error: metadata-generation-failed
hint: See above for details.`,
  'a script that lacks a program': `«sh: 1: msgfmt: not found»
Traceback (most recent call last):
  File "cli.py", line 40, in compile
RuntimeError: it failed`,
  'a script that does without a program': `sh: 1: git: not found
Compiling
«TypeError: x is not a function»`,
  npm: `npm warn deprecated error-ex@1: failed
npm error code ETARGET
npm error «notarget No matching version found for express@99.0.0.»
npm error notarget In most cases you or one of your dependencies are requesting
npm error A complete log of this run can be found in: /a.log`,
  Go: `go: downloading github.com/pkg/errors v0.9.1
«./main.go:2:13: undefined: x»
./main.go:2:17: too many errors`,
  Cargo: `   Compiling thiserror v1.0.1
\u001b[31m«error[E0425]: cannot find function x in this scope
--> src/main.rs:1:19»
error: could not compile a due to 1 previous error`,
  Bundler: `Gem::Ext::BuildError: ERROR: Failed to build gem native extension.
«Can't find the 'libpq-fe.h header»
*** extconf.rb failed ***
An error occurred while installing pg (1.5.4), and Bundler cannot continue.`,
  Maven: `[ERROR] COMPILATION ERROR :
[ERROR] «/src/A.java:[1,9] cannot find symbol»
[ERROR] Failed to execute goal maven-compiler-plugin:3.1:compile on project a: Compilation failure
[ERROR] To see the full stack trace of the errors, re-run Maven with the -e switch.`,
  BuildKit: `#6 [2/3] RUN apt-get install nope
#5 0.200 TypeError: of another stage
#6 1.021 «E: Unable to locate package nope»
#6 ERROR: process "/bin/sh -c apt-get install nope" did not complete successfully: exit code: 100`,
  Podman: `STEP 2/3: RUN check || true
Error: this one did no harm
STEP 3/3: RUN yarn
«/bin/sh: yarn: not found»
Error: building at STEP "RUN yarn": while running runtime: exit status 127`,
  'a silent failure': 'Collecting error-codes\nsrc/a.c:1:2: warning: cannot inline',
};

for (const [name, output] of Object.entries(OUTPUTS)) {
  test(`the error of ${name}`, () => {
    const expected = /«(.*)»/s.exec(output)?.[1]?.replace('\n', ' ');
    assert.equal(buildErrorIn(output.replaceAll(/[«»]/g, '').split('\n')), expected);
  });
}
