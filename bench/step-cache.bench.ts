import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { withFleet } from '../proofs/lib/stage.ts';
import type { Fleet } from '../tests/e2e/lib/fleet.ts';
import type { Benchmark, Outcome } from './lib/benchmark.ts';

/**
 * The first deployment of an app whose dependency is compiled, against the second with another commit and the same
 * lockfile. Recipe and binding are what `idunn init` writes. It needs an npm registry, a C++ compiler and Node's
 * headers beside its program.
 */
export const benchmark: Benchmark = {
  about: 'a deployment that compiles a dependency, and one that reuses it; needs a registry and a C++ compiler',
  onRequest: true,
  run: () => withFleet(measure),
};

const PACKAGE = 'better-sqlite3@12';
const server = (version: number): string => `require('better-sqlite3');
require('node:http').createServer((_, answer) => answer.end('${version}')).listen(process.env.PORT, '127.0.0.1');\n`;

async function measure(fleet: Fleet): Promise<Outcome> {
  const app = join(fleet.repository, 'app');
  await mkdir(app);
  // A build script and a development dependency, so that `npm prune` runs over what was reused.
  const manifest = { name: 'app', scripts: { build: 'node --check server.js', start: 'node server.js' } };
  await writeFile(join(app, 'package.json'), JSON.stringify({ ...manifest, devDependencies: { ms: '2' } }));
  await promisify(execFile)('npm', ['install', '--package-lock-only', PACKAGE], { cwd: app });
  const settings = `build-from-source=true\nnodedir=${dirname(dirname(process.execPath))}\n`;
  await fleet.commit({ 'app/server.js': server(0), 'app/.npmrc': settings });
  const written = await fleet.idunn('init', '--repository', app, '--health', '/');
  assert.equal(written.code, 0, written.out + written.err);
  await fleet.daemon();
  const seconds: number[] = [];
  for (const version of [1, 2]) {
    await fleet.commit({ 'app/server.js': server(version) });
    const startedMs = performance.now();
    const ran = await fleet.idunn('up', 'app');
    seconds.push((performance.now() - startedMs) / 1_000);
    assert.equal(ran.code, 0, ran.out + ran.err);
    assert.equal(/reused app\/node_modules/.test(ran.out + ran.err), version === 2, ran.out + ran.err);
  }
  return {
    figures: seconds.map((took, at) => ({
      name: 'deployment',
      of: at === 0 ? 'first' : 'second',
      unit: 's',
      samples: [took],
    })),
    conditions: [`The app depends on ${PACKAGE}, built from source.`],
  };
}
