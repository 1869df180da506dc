import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

interface Locked {
  readonly os?: string | readonly string[];
  readonly cpu?: string | readonly string[];
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const { packages } = JSON.parse(read('package-lock.json')) as { packages: Readonly<Record<string, Locked>> };

/** The packages whose native parts an install from a git address runs. The command's is its Node. */
const NATIVE = ['packages/cli', 'node_modules/typescript', 'node_modules/rolldown', 'node_modules/lightningcss'];

function partFor(owner: string, system: string, processor: string): string | undefined {
  return Object.keys(packages[owner]?.optionalDependencies ?? {}).find((name) => {
    const { os = [], cpu = [] } = packages[`node_modules/${name}`] ?? {};
    return [os].flat().includes(system) && [cpu].flat().includes(processor);
  });
}

for (const system of ['linux', 'darwin']) {
  for (const processor of ['x64', 'arm64']) {
    test(`the lock has what builds and runs the command on ${system} ${processor}`, () => {
      for (const owner of NATIVE) assert.ok(partFor(owner, system, processor), owner);
      const node = partFor('packages/cli', system, processor) ?? '';
      assert.ok(read('scripts/lib/own-node.mjs').includes(`'${system} ${processor}': '${node}'`));
      assert.ok(read('bin/idunn').includes(` ${node.replace('node-', '')}:/`));
    });
  }
}
