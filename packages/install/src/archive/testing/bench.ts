import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { type Architecture, type ArchiveFiles, makeArchive } from '../make.ts';

export const ROOT: string = join(import.meta.dirname, '../../../../..');
export const OWN = process.arch as Architecture;

export function write(root: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(root, name)), { recursive: true });
    fs.writeFileSync(join(root, name), text, { mode: text.startsWith('#!') ? 0o700 : 0o600 });
  }
}

/** Packages with the real launcher and installer. Their Node and the machine's tools are scripts. */
export class InstallerBench {
  readonly work: string = fs.mkdtempSync(join(tmpdir(), 'idunn archive-'));
  readonly prefix: string = join(this.work, 'my prefix');
  readonly tools: string = join(this.work, 'tools');

  constructor(t: TestContext) {
    const path = process.env['PATH'];
    process.env['PATH'] = `${this.tools}:${path}`;
    t.after(() => {
      process.env['PATH'] = path;
      fs.rmSync(this.work, { recursive: true });
    });
  }

  package(version: string, architecture: Architecture = OWN, node: string = `echo ${version}`): string {
    const root = join(this.work, `package ${version}`);
    write(root, {
      'package.json': JSON.stringify({ name: 'idunn', version }),
      'bin/idunn': fs.readFileSync(join(ROOT, 'bin/idunn'), 'utf8'),
      'dist/install.sh': fs.readFileSync(join(ROOT, 'scripts/install.sh'), 'utf8'),
      'dist/version.json': JSON.stringify({ version, build: 'a'.repeat(12) }),
      'dist/idunn.js': '',
      [`dist/only-in-${version}`]: '',
      [`dist/node_modules/node-linux-${architecture}/bin/node`]: `#!/bin/sh\n${node}\n`,
      [`dist/node_modules/node-linux-${architecture}/package.json`]: '{}',
    });
    return root;
  }

  async archive(version: string, architecture: Architecture = OWN, node?: string): Promise<ArchiveFiles> {
    const root = this.package(version, architecture, node);
    const made = await makeArchive({ root, architecture, into: join(this.work, `out ${version}`) });
    return made.ok ? made.value : assert.fail(made.refusal.reason);
  }

  tool(name: string, script: string): void {
    write(this.tools, { [name]: `#!/bin/sh\n${script}\n` });
  }

  install({ installer }: ArchiveFiles, ...words: readonly string[]): string {
    const script = ['-c', 'umask 077; exec sh "$@" 2>&1', 'sh', installer, '--prefix', this.prefix, ...words];
    const { status, signal, stdout } = spawnSync('sh', script, { encoding: 'utf8' });
    return `${status ?? signal} ${stdout}`;
  }

  version(): string {
    return execFileSync(join(this.prefix, 'bin/idunn'), ['--version'], { encoding: 'utf8' }).trim();
  }

  modules(): string[] {
    return fs.readdirSync(join(this.prefix, 'lib/node_modules'));
  }
}
