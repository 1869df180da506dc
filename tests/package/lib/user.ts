import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { USERS_PATH } from './machine.ts';

export const ROOT = fileURLToPath(new URL('../../../', import.meta.url)).replace(/\/$/, '');

/** Somebody with a home, a shell and npm of their own, who has nothing of this repository on the path. */
export class User {
  readonly work: string = mkdtempSync('/tmp/idunn package-');
  readonly home: string = join(this.work, 'home');

  constructor() {
    mkdirSync(this.home);
  }

  async run(directory: string, program: string, ...words: readonly string[]): Promise<string> {
    const env = { ...process.env, PATH: USERS_PATH, HOME: this.home, npm_config_cache: join(this.work, 'npm-cache') };
    return (await promisify(execFile)(program, words, { cwd: directory, env })).stdout.trim();
  }

  /** Packs this repository, or a library of it; answers the file. */
  async pack(...words: readonly string[]): Promise<string> {
    const said = await this.run(ROOT, 'npm', 'pack', '--silent', '--pack-destination', this.work, ...words);
    return join(this.work, said.split('\n').at(-1) ?? '');
  }

  /** Installs the command into a place of its own; answers the place. */
  async install(from: string, prefix: string = mkdtempSync(join(this.work, 'prefix-'))): Promise<string> {
    await this.run(this.work, 'npm', 'install', '--global', '--allow-git=root', '--prefix', prefix, from);
    return prefix;
  }

  leave(): void {
    rmSync(this.work, { recursive: true, force: true });
  }
}
