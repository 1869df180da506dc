import { open, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { runToEnd } from '@idunn/kernel/programs';

const LANGUAGE = /^(?:python|node(?:js)?|ruby|bun|java)[\d.]*(?:\.exe)?$/;
const NOBODY = { uid: 65_534, gid: 65_534 };
const ANSWER_MS = 10_000;

/** Asks the machine's interpreters for their versions. Each answer is cached until the file changes. */
export class LanguageVersions {
  readonly #known = new Map<string, { readonly stamp: string; readonly version: Promise<string | undefined> }>();

  /** Returns the versions by path. A program that is no known language, or does not answer, is left out. */
  async of(paths: readonly string[]): Promise<Record<string, string>> {
    const versions: Record<string, string> = {};
    for (const path of new Set(paths)) {
      // A static site's binding names only npm, which comes with the Node beside it.
      const file = basename(path) === 'npm' ? join(dirname(path), 'node') : path;
      if (!LANGUAGE.test(basename(file))) continue;
      const version = await this.#versionOf(file).catch(() => undefined);
      if (version !== undefined) versions[path] = version;
    }
    return versions;
  }

  async #versionOf(path: string): Promise<string | undefined> {
    const { ino, ctimeMs } = await stat(path);
    const stamp = `${ino} ${ctimeMs}`;
    if (this.#known.get(path)?.stamp !== stamp) this.#known.set(path, { stamp, version: askVersion(path) });
    return this.#known.get(path)?.version;
  }
}

async function askVersion(path: string): Promise<string | undefined> {
  // Skip scripts: a version manager's shim answers differently in each directory, and a wrapper may do anything.
  if (await isScript(path)) return undefined;
  // The file may belong to another user, so root runs it as `nobody`.
  const options = { cwd: '/', env: {}, limitMs: ANSWER_MS, ...(process.geteuid?.() === 0 && NOBODY) };
  const { stdout } = await runToEnd(path, ['--version'], options);
  return /\d+(?:\.\d+)*/.exec(stdout)?.[0];
}

async function isScript(path: string): Promise<boolean> {
  await using file = await open(path);
  return (await file.read(Buffer.alloc(2))).buffer.toString() === '#!';
}
