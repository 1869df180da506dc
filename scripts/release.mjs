// `npm run release -- VERSION`: makes the commits, the tag and the archives of a release. It publishes nothing.
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runs } from './lib/preparation.mjs';
import { ROOT } from './lib/root.mjs';
import { datedChangelog, isOlder, setVersion } from './lib/version.mjs';

const USAGE = `Usage: npm run release -- MAJOR.MINOR.PATCH
Sets the version, dates the changelog, records the surface, commits, tags, and writes archives/. It publishes nothing.`;
const CHANGELOG = join(ROOT, 'CHANGELOG.md');

const [version = '', ...others] = process.argv.slice(2);
if (!/^(?:(?:0|[1-9]\d*)\.){2}(?:0|[1-9]\d*)$/.test(version) || others.length > 0) {
  console.log(USAGE);
  process.exit(version === '--help' ? 0 : 2);
}
// Ctrl-C ends the step that runs. This process stays, to undo the earlier steps.
process.on('SIGINT', () => {});
try {
  release();
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
}

function release() {
  const tag = `v${version}`;
  const edited = git('status', '--short');
  if (edited !== '') throw new Error(`A release is made from a clean tree. Commit or remove these first:\n${edited}`);
  if (git('tag', '--list', tag) !== '') throw new Error(`${tag} is released already. Choose a later version.`);
  const present = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')).version;
  if (isOlder(version, present)) throw new Error(`${version} is older than the present version, ${present}.`);
  const changelog = datedChangelog(readFileSync(CHANGELOG, 'utf8'), version, new Date());
  const start = git('rev-parse', 'HEAD');
  try {
    setVersion(ROOT, version);
    writeFileSync(CHANGELOG, changelog);
    git('commit', '--all', '--message', `Release ${version}`);
    // The tag comes first, because only a tagged commit builds with the plain version.
    git('tag', '--annotate', '--message', `Idunn ${version}`, tag);
    run('archive');
    run('surface');
    git('add', 'tests/house');
    git('commit', '--message', `Record the surface of ${version}`);
  } catch (error) {
    git('add', 'tests/house');
    git('reset', '--hard', start);
    if (git('tag', '--list', tag) !== '') git('tag', '--delete', tag);
    for (const name of ['x64', 'arm64'].map((kind) => `archives/idunn-${version}-linux-${kind}.tar.gz`)) {
      for (const file of [name, `${name}.sha256`]) rmSync(join(ROOT, file), { force: true });
    }
    throw new Error(`${error.message}\nNothing is released, and the clone is back at its commit.`, { cause: error });
  }
  console.log(`${tag} is tagged. To publish it, run git push --follow-tags, or hand out the files in archives/.`);
}

function git(...words) {
  const { status, stdout, stderr } = spawnSync('git', words, { cwd: ROOT, encoding: 'utf8' });
  if (status !== 0) throw new Error(`git ${words[0]} failed: ${stderr.trim()}`);
  return stdout.trimEnd();
}

function run(script) {
  if (!runs('npm', ['run', script])) throw new Error(`npm run ${script} failed; the lines above say why.`);
}
